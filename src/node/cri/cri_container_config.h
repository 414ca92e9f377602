// SPDX-License-Identifier: GPL-2.0-or-later
// Translates a ContainerConfig into CRI's message of that name. The runtime itself merges the
// image's command, environment and accounts.
#pragma once

#include <string>
#include <vector>

#include "node/runtime/runtime.h"

namespace coracle::node {

struct CriContainerRequest {
  // `path` below `root` is bound to `target` until the container has started.
  struct SubPath {
    std::string root;
    std::string path;
    std::string target;
  };
  std::string id;
  std::string config;  // encoded
  std::vector<SubPath> sub_paths;
  bool has_terminal = false;
};

class PendingCriContainer final : public PendingContainer {
 public:
  PendingCriContainer(int64_t daemon_pid, std::string sub_path_directory, bool ignores_cdi)
      : daemon_pid_(daemon_pid),
        sub_path_directory_(std::move(sub_path_directory)),
        ignores_cdi_(ignores_cdi) {}

  int64_t volume_pid() const override { return daemon_pid_; }
  Result<PreparedContainer> prepare(const ContainerConfig& config) override;
  CriContainerRequest take_request() { return std::move(request_); }

 private:
  const int64_t daemon_pid_;
  const std::string sub_path_directory_;
  const bool ignores_cdi_;
  CriContainerRequest request_;
};

}  // namespace coracle::node
