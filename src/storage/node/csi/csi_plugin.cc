// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/csi/csi_plugin.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "base/sort.h"
#include "storage/api/replication.h"

namespace coracle::node {
namespace {

constexpr size_t kCsiReplyBytesMax = size_t{64} << 10;
constexpr Duration kRegistrationTimeout = seconds(30);

grpc::ChannelOptions csi_channel(std::string socket) {
  return {.server = {std::move(socket), 0}, .message_bytes_max = kCsiReplyBytesMax};
}

// The name becomes part of paths.
bool is_driver_name(std::string_view name) {
  return !name.empty() && name.size() <= 63 && name[0] != '.' && name != api::kReplicatedDriver &&
         lower_case(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") ==
             std::string::npos;
}

}  // namespace

Error unregistered_driver(std::string_view name) {
  return fail(Code::kNotFound,
              join({"driver name ", name, " not found in the list of registered CSI drivers"}));
}

CsiPlugin::CsiPlugin(const NodeContext& node, const std::string& socket, Callback<> on_change)
    : node_(node),
      socket_(socket),
      on_change_(std::move(on_change)),
      registration_(node.ports.clock, node.ports.network, csi_channel(socket)),
      timer_(node.ports.clock.timer(*this)) {
  timer_->arm(node.ports.clock.now());
}

// A socket that is left from before a reboot never answers, which is no problem.
void CsiPlugin::call(grpc::Channel& channel, std::string_view method, Step next) {
  call_ = channel.call(
      method, {}, kRegistrationTimeout,
      [this, next](const grpc::Status& status, grpc::Message reply) {
        if (status.ok()) return (this->*next)(reply);
        if (next != &CsiPlugin::on_plugin_info && status.code != grpc::StatusCode::kUnavailable)
          return finish(status.text());
        if (!backoff_.is_active())
          LOG(kInfo, "node: a plugin does not answer yet", kv("socket", socket_),
              kv("error", status.message));
        timer_->arm(node_.ports.clock.now() + backoff_.next());
        on_change_();
      });
}

void CsiPlugin::on_alarm(port::Timer&) {
  info_ = {};
  call(registration_, "/pluginregistration.Registration/GetInfo", &CsiPlugin::on_plugin_info);
}

void CsiPlugin::on_plugin_info(grpc::Message reply) {
  if (const std::string_view type = reply.text(csi::PluginInfo::kType); type != "CSIPlugin")
    return finish(join({"plugins of the type \"", type.substr(0, 64), "\" are not supported"}));
  info_.name = reply.text(csi::PluginInfo::kName);
  if (!is_driver_name(info_.name)) return finish("the name of the CSI driver is invalid");
  if (std::ranges::none_of(reply.texts(csi::PluginInfo::kSupportedVersions),
                           [](std::string_view version) {
                             return version.starts_with("1.") || version.starts_with("v1.");
                           }))
    return finish("only version 1 of CSI is supported");
  std::string_view endpoint = reply.text(csi::PluginInfo::kEndpoint);
  if (endpoint.starts_with("unix://")) endpoint.remove_prefix(7);
  service_ = std::make_unique<grpc::Channel>(
      node_.ports.clock, node_.ports.network,
      csi_channel(endpoint.empty()
                      ? socket_
                      : translate_kubelet_path(endpoint, node_.options.kubelet_directory)));
  call(*service_, "/csi.v1.Node/NodeGetCapabilities", &CsiPlugin::on_capabilities);
}

void CsiPlugin::on_capabilities(grpc::Message reply) {
  for (const grpc::Message& each : reply.messages(csi::Capabilities::kCapabilities)) {
    const int64_t type = each.message(csi::Capabilities::kRpc).number(csi::Capabilities::kType);
    if (type > 0 && type < 32) info_.capabilities |= uint32_t{1} << type;
  }
  call(*service_, "/csi.v1.Node/NodeGetInfo", &CsiPlugin::on_node_info);
}

void CsiPlugin::on_node_info(grpc::Message reply) {
  info_.node_id = reply.text(csi::NodeInfo::kNodeId);
  if (info_.node_id.empty() || info_.node_id.size() > 256)
    return finish("the node ID must have 1 to 256 bytes");
  info_.volumes_max = std::clamp<int64_t>(reply.number(csi::NodeInfo::kMaxVolumes), 0, INT32_MAX);
  const api::ObjectRef own = node_.client.state().get(api::kNode, {}, node_.options.node_name);
  json::Tree tree;
  const json::Node labels = own ? own->parse(tree)["metadata"]["labels"] : json::Node();
  for (const auto& [key, value] :
       reply.message(csi::NodeInfo::kTopology).entries(csi::Topology::kSegments)) {
    if (labels[key].string(value) != value)
      return finish(join({"detected topology value collision: driver reported \"", key, "\":\"",
                          value, "\" but existing label is \"", labels[key].string(), "\""}));
    info_.topology.emplace_back(key, value);
  }
  sort(info_.topology);
  finish({});
}

void CsiPlugin::finish(std::string_view error) {
  is_registered_ = error.empty();
  if (is_registered_) {
    LOG(kInfo, "node: CSI driver registered", kv("driver", info_.name));
  } else {
    LOG(kWarn, "node: refused a plugin", kv("socket", socket_), kv("error", error));
    timer_->arm(node_.ports.clock.now() + backoff_.next());
  }
  grpc::Writer status;
  status.flag(csi::RegistrationStatus::kPluginRegistered, is_registered_)
      .text(csi::RegistrationStatus::kError, error);
  call_ = registration_.call("/pluginregistration.Registration/NotifyRegistrationStatus", status,
                             kRegistrationTimeout, [](const grpc::Status&, grpc::Message) {});
  on_change_();
}

}  // namespace coracle::node
