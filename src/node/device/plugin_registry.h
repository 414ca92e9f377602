// SPDX-License-Identifier: GPL-2.0-or-later
// kubelet.sock, where device plugins register, and the plugins that have.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "grpc/server.h"
#include "node/device/plugin.h"

namespace coracle::node {

inline constexpr size_t kPluginResourcesMax = 1024;

class PluginRegistry final : grpc::Handler {
 public:
  struct Ports {
    port::Clock& clock;
    port::Disk& disk;
    port::Network& network;
    budget::Budget& budget;
  };
  using Plugins = std::map<std::string, std::unique_ptr<DevicePlugin>, std::less<>>;  // by resource

  // No plugin may register one of the `reserved` resources.
  PluginRegistry(Ports ports,
                 std::string directory,
                 std::set<std::string, std::less<>> reserved,
                 Callback<> on_change);

  // Fails, and touches nothing, while another process listens on the socket.
  Result<> listen();
  const Plugins& plugins() const { return plugins_; }
  DevicePlugin* connected(std::string_view resource) const;  // null: there is none

 private:
  grpc::Status on_call(std::string_view method, grpc::Message request, grpc::Writer&) override;
  grpc::Status check(grpc::Message request) const;

  Ports ports_;
  const std::string directory_;
  const std::set<std::string, std::less<>> reserved_;
  Callback<> on_change_;
  Plugins plugins_;
  grpc::Server server_{ports_.clock, ports_.budget, budget::reserved_owner("device plugins"),
                       *this};
};

}  // namespace coracle::node
