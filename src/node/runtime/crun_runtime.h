// SPDX-License-Identifier: GPL-2.0-or-later
// The built-in runtime: each Pod has a shim (port::Sandbox), which starts OCI bundles with crun.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "node/runtime/runtime.h"
#include "port/disk.h"
#include "port/runtime.h"

namespace coracle::node {

class CrunRuntime final : public Runtime {
 public:
  // The last two are needed only to start containers; see AgentOptions.
  CrunRuntime(port::Disk& disk,
              port::Sandboxes& shims,
              std::string version = {},
              std::shared_ptr<port::Runtime> crun = {})
      : disk_(disk),
        shims_(shims),
        version_(std::move(version)),
        crun_(std::move(crun)) {}

  std::string version() const override;
  std::string problem() const override { return {}; }
  bool is_connected() const override { return true; }
  std::optional<int> live_containers_max() const override { return kShimContainersMax; }
  Result<> check_supported(json::Node pod) const override;
  Result<std::unique_ptr<RuntimeSandbox>> create(const SandboxConfig& config,
                                                 SandboxListener& listener) override;
  Result<std::unique_ptr<RuntimeSandbox>> adopt(const std::string& uid,
                                                const PodDirectories& directories,
                                                SandboxListener& listener) override;

 private:
  static constexpr int kShimContainersMax = 64;  // A shim ignores further ones.

  port::Disk& disk_;
  port::Sandboxes& shims_;
  const std::string version_;
  const std::shared_ptr<port::Runtime> crun_;
};

}  // namespace coracle::node
