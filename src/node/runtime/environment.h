// SPDX-License-Identifier: GPL-2.0-or-later
// The environment and the command of a container, as upstream pkg/kubelet/kubelet_pods.go makes
// them.
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/client.h"
#include "base/result.h"
#include "image/api/image.h"
#include "json/tree.h"
#include "node/api/downward.h"

namespace coracle::node {

struct VolumeContext;

// Variables in the order of their first definition. Names are unique.
class Variables {
 public:
  using value_type = std::pair<std::string, std::string>;

  Variables() = default;
  Variables(std::initializer_list<value_type> all);

  void push_back(value_type variable);  // replaces the value of one with the same name
  const std::string* find(std::string_view name) const;
  auto begin() const { return all_.begin(); }
  auto end() const { return all_.end(); }

 private:
  std::vector<value_type> all_;
  std::map<std::string, size_t, std::less<>> positions_;
};

// The pod's part: Services, envFrom, env. The error is the message of CreateContainerConfigError.
// It also fails if the variables, the command, the arguments and each subPathExpr together would
// be too large after expansion, so that the functions below need no limit of their own.
Result<Variables> pod_variables(const api::State& state,
                                json::Node pod,
                                json::Node container,
                                const Place& place,
                                const VolumeContext* volumes = nullptr);  // for fileKeyRef

// Replaces $(NAME); $$ is one dollar; unknown names stay as they are.
std::string expand(std::string_view text, const Variables& variables);

// "NAME=value": the image's, then the pod's over it.
std::vector<std::string> process_environment(const Image& image, const Variables& variables);
// Entrypoint and arguments by Kubernetes' rules. Empty if neither names anything.
std::vector<std::string> process_arguments(const Image& image,
                                           json::Node container,
                                           const Variables& variables);

}  // namespace coracle::node
