// SPDX-License-Identifier: GPL-2.0-or-later
// One socket in plugins_registry, and the node service of the CSI driver that it announces.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "base/callback.h"
#include "grpc/client.h"
#include "node/host/node_context.h"
#include "storage/node/csi/csi_fields.h"

namespace coracle::node {

inline constexpr Duration kCsiTimeout = minutes(2);  // as the kubelet

Error unregistered_driver(std::string_view name);

struct CsiPluginInfo {
  std::string name;
  std::string node_id;
  int64_t volumes_max = 0;  // 0: no limit
  std::vector<std::pair<std::string, std::string>> topology;
  uint32_t capabilities = 0;

  bool can(csi::NodeCapability capability) const {
    return (capabilities >> static_cast<uint8_t>(capability) & 1) != 0;
  }
};

class CsiPlugin final : port::Alarm {
 public:
  // It starts the registration, and repeats it until the socket answers.
  // `on_change` must not destroy a plugin.
  CsiPlugin(const NodeContext& node, const std::string& socket, Callback<> on_change);

  bool is_registered() const { return is_registered_; }
  bool is_registering() const { return !is_registered_ && !backoff_.is_active(); }  // first attempt
  const CsiPluginInfo& info() const { return info_; }
  grpc::Channel& service() { return *service_; }  // once it is registered

 private:
  using Step = void (CsiPlugin::*)(grpc::Message reply);

  void call(grpc::Channel& channel, std::string_view method, Step next);
  void on_alarm(port::Timer&) override;
  void on_plugin_info(grpc::Message reply);
  void on_capabilities(grpc::Message reply);
  void on_node_info(grpc::Message reply);
  void finish(std::string_view error);

  const NodeContext& node_;
  const std::string socket_;
  Callback<> on_change_;
  grpc::Channel registration_;
  std::unique_ptr<grpc::Channel> service_;
  std::unique_ptr<grpc::Call> call_;
  std::unique_ptr<port::Timer> timer_;
  Backoff backoff_{milliseconds(500), minutes(2)};
  CsiPluginInfo info_;
  bool is_registered_ = false;
};

}  // namespace coracle::node
