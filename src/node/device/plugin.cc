// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/plugin.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "image/api/string_list.h"
#include "node/device/cdi.h"
#include "node/device/plugin_fields.h"

namespace coracle::node {
namespace {

constexpr Duration kPluginConnectWithin = seconds(10);  // it may register before it listens
constexpr Duration kPluginConnectAgain = milliseconds(250);
constexpr size_t kPluginMessageBytesMax = size_t{4} << 20;  // as gRPC's default
constexpr size_t kCdiDevicesMax = 256;
constexpr int kDeviceDirectoryDepthMax = 4;

// An ID is stored as JSON, which must give it back unchanged.
bool is_printable_id(std::string_view id) {
  return !id.empty() && std::all_of(id.begin(), id.end(), [](char c) {
    return static_cast<unsigned char>(c) >= ' ' && static_cast<unsigned char>(c) < 0x7f;
  });
}

// As with containerd, a directory stands for all devices below it.
void add_device_nodes(port::Disk& disk,
                      const ContainerDevices::Node& wanted,
                      int depth,
                      ContainerDevices& out) {
  const Result<port::FileStat> stat = disk.stat(wanted.host_path);
  if (!stat) return;
  if (stat->type == port::FileType::kCharacterDevice ||
      stat->type == port::FileType::kBlockDevice) {
    out.nodes.push_back(wanted);
    out.nodes.back().stat = *stat;
    return;
  }
  if (stat->type != port::FileType::kDirectory || depth == kDeviceDirectoryDepthMax) return;
  const Result<std::vector<std::string>> names = disk.list(wanted.host_path);
  if (!names) return;
  for (const std::string& name : *names) {
    add_device_nodes(disk,
                     {join({wanted.host_path, "/", name}),
                      join({wanted.container_path, "/", name}),
                      wanted.permissions,
                      {}},
                     depth + 1, out);
  }
}

Error invalid_response(std::initializer_list<std::string_view> why) {
  return fail(Code::kBadRequest, join(why));
}

Result<> add_cdi_name(std::string_view name, ContainerDevices& out) {
  if (!is_cdi_device_name(name))
    return invalid_response(
        {"invalid CDI device \"", name.substr(0, 256), "\": expected VENDOR/CLASS=NAME"});
  add_once(out.cdi.names, name);
  if (out.cdi.names.size() <= kCdiDevicesMax) return {};
  return invalid_response({"the limit is 256 CDI devices for a container"});
}

Result<> add_device_spec(port::Disk& disk, grpc::Message spec, ContainerDevices& out) {
  ContainerDevices::Node node{std::string(spec.text(plugin_api::DeviceSpec::kHostPath)),
                              std::string(spec.text(plugin_api::DeviceSpec::kContainerPath)),
                              std::string(spec.text(plugin_api::DeviceSpec::kPermissions)),
                              {}};
  if (node.container_path.empty()) node.container_path = node.host_path;
  if (node.permissions.empty()) node.permissions = "rwm";
  if (!node.host_path.starts_with('/') || !node.container_path.starts_with('/'))
    return invalid_response({"the paths of device \"", node.host_path, "\" must be absolute"});
  if (node.permissions.find_first_not_of("rwm") != std::string::npos)
    return invalid_response({"invalid permissions \"", node.permissions, "\": use r, w and m"});
  const size_t before = out.nodes.size();
  add_device_nodes(disk, node, 0, out);
  if (out.nodes.size() > before) return {};
  return invalid_response({node.host_path, " is not a device file"});
}

}  // namespace

DevicePlugin::DevicePlugin(port::Clock& clock,
                           port::Network& network,
                           std::string resource,
                           const std::string& socket,
                           Callback<> on_change)
    : clock_(clock),
      resource_(std::move(resource)),
      on_change_(std::move(on_change)),
      connect_until_(clock.now() + kPluginConnectWithin),
      retry_(clock.timer(*this)),
      channel_(
          clock, network, {.server = {socket, 0}, .message_bytes_max = kPluginMessageBytesMax}) {
  ask_for_options();
}

bool DevicePlugin::is_healthy(const std::string& id) const {
  const auto found = devices_.find(id);
  return found != devices_.end() && found->second;
}

void DevicePlugin::ask_for_options() {
  call_ = channel_.call(
      "/v1beta1.DevicePlugin/GetDevicePluginOptions", {}, minutes(1),
      [this](const grpc::Status& status, grpc::Message reply) { on_options(status, reply); });
}

void DevicePlugin::on_options(const grpc::Status& status, grpc::Message options) {
  if (status.code == grpc::StatusCode::kUnavailable && clock_.now() < connect_until_)
    return retry_->arm(clock_.now() + kPluginConnectAgain);
  if (!status.ok()) return on_stream_end(status);
  needs_pre_start_ = options.flag(plugin_api::DevicePluginOptions::kPreStartRequired);
  has_preferences_ =
      options.flag(plugin_api::DevicePluginOptions::kGetPreferredAllocationAvailable);
  call_ = channel_.stream("/v1beta1.DevicePlugin/ListAndWatch", {}, {}, *this);
}

void DevicePlugin::on_stream_message(grpc::Message message) {
  std::map<std::string, bool> listed;
  size_t skipped = 0;
  for (const grpc::Message& device : message.messages(plugin_api::ListAndWatchResponse::kDevices)) {
    if (is_printable_id(device.text(plugin_api::Device::kId))) {
      listed[std::string(device.text(plugin_api::Device::kId))] =
          device.text(plugin_api::Device::kHealth) == "Healthy";
    } else {
      ++skipped;
    }
  }
  if (std::exchange(is_connected_, true) && listed == devices_) return;
  if (skipped > 0) {
    LOG(kWarn, "node: ignored devices whose IDs are not printable ASCII", kv("resource", resource_),
        kv("devices", skipped));
  }
  devices_ = std::move(listed);
  on_change_();
}

// As with the kubelet, it is the plugin's job to register again.
void DevicePlugin::on_stream_end(const grpc::Status& status) {
  LOG(kWarn, "node: lost a device plugin", kv("resource", resource_),
      kv("error", status.ok() ? "it ended ListAndWatch" : status.text()));
  is_connected_ = false;
  devices_.clear();
  on_change_();
}

Result<> add_plugin_response(port::Disk& disk, grpc::Message response, ContainerDevices& out) {
  for (const grpc::Message& device :
       response.messages(plugin_api::ContainerAllocateResponse::kCdiDevices))
    TRY(add_cdi_name(device.text(plugin_api::CdiDevice::kName), out));
  for (const auto& [key, value] :
       response.entries(plugin_api::ContainerAllocateResponse::kAnnotations)) {
    out.annotations.emplace_back(key, value);
    if (!key.starts_with("cdi.k8s.io/")) continue;
    for (const std::string_view name : split(value, ','))
      TRY(add_cdi_name(name, out));
  }
  for (const auto& [name, value] : response.entries(plugin_api::ContainerAllocateResponse::kEnvs)) {
    if (name.empty() || name.find('=') != name.npos)
      return invalid_response({"invalid name of an environment variable: \"", name, "\""});
    out.variables.emplace_back(name, value);
  }
  for (const grpc::Message& mount :
       response.messages(plugin_api::ContainerAllocateResponse::kMounts)) {
    if (!mount.text(plugin_api::Mount::kContainerPath).starts_with('/') ||
        !mount.text(plugin_api::Mount::kHostPath).starts_with('/'))
      return invalid_response({"the paths of mount \"", mount.text(plugin_api::Mount::kHostPath),
                               "\" must be absolute"});
    out.mounts.push_back({std::string(mount.text(plugin_api::Mount::kHostPath)),
                          std::string(mount.text(plugin_api::Mount::kContainerPath)),
                          mount.flag(plugin_api::Mount::kReadOnly)});
  }
  for (const grpc::Message& spec :
       response.messages(plugin_api::ContainerAllocateResponse::kDevices))
    TRY(add_device_spec(disk, spec, out));
  return {};
}

}  // namespace coracle::node
