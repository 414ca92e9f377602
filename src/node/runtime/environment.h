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
#include "node/api/variables.h"

namespace coracle::node {

struct VolumeContext;

// The pod's part: Services, envFrom, env. The error is the message of CreateContainerConfigError.
// It also fails if the variables, the command, the arguments and each subPathExpr together would
// be too large after expansion, so that the functions below need no limit of their own.
Result<Variables> pod_variables(const api::State& state,
                                json::Node pod,
                                json::Node container,
                                const Place& place,
                                const VolumeContext* volumes = nullptr);  // for fileKeyRef

// "NAME=value": the image's, then the pod's over it.
std::vector<std::string> process_environment(const Image& image, const Variables& variables);
// Entrypoint and arguments by Kubernetes' rules. Empty if neither names anything.
std::vector<std::string> process_arguments(const Image& image,
                                           json::Node container,
                                           const Variables& variables);

}  // namespace coracle::node
