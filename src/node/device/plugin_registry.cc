// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/plugin_registry.h"

#include <utility>
#include <vector>

#include "archive/rooted_path.h"
#include "base/bytes.h"
#include "base/log.h"
#include "node/device/pattern.h"
#include "node/device/plugin_fields.h"

namespace coracle::node {
namespace {

constexpr std::string_view kRegistrationSocket = "kubelet.sock";

}  // namespace

PluginRegistry::PluginRegistry(Ports ports,
                               std::string directory,
                               std::set<std::string, std::less<>> reserved,
                               Callback<> on_change)
    : ports_(ports),
      directory_(std::move(directory)),
      reserved_(std::move(reserved)),
      on_change_(std::move(on_change)) {}

// Plugins register again when kubelet.sock is created or when their own socket is removed. The
// kubelet removes those first; here that must wait until it is certain that no kubelet runs.
Result<> PluginRegistry::listen() {
  TRY(ports_.disk.make_directories(directory_, 0750));
  const std::vector<std::string> names = TRY(ports_.disk.list(directory_));
  std::vector<std::pair<std::string, port::FileStat>> sockets;
  for (const std::string& name : names) {
    std::string path = join({directory_, "/", name});
    const Result<port::FileStat> stat = ports_.disk.stat(path);
    if (stat && stat->type == port::FileType::kSocket && name != kRegistrationSocket)
      sockets.emplace_back(std::move(path), *stat);
  }
  TRY(server_.listen_local(ports_.network, join({directory_, "/", kRegistrationSocket})));
  for (const auto& [path, before] : sockets) {
    const Result<port::FileStat> now = ports_.disk.stat(path);
    if (now && now->inode == before.inode && now->modified == before.modified)
      static_cast<void>(ports_.disk.remove(path));
  }
  return {};
}

DevicePlugin* PluginRegistry::connected(std::string_view resource) const {
  const auto found = plugins_.find(resource);
  return found != plugins_.end() && found->second->is_connected() ? found->second.get() : nullptr;
}

grpc::Status PluginRegistry::check(grpc::Message request) const {
  const auto invalid = [](std::initializer_list<std::string_view> why) {
    return grpc::Status{grpc::StatusCode::kInvalidArgument, join(why)};
  };
  const std::string_view endpoint = request.text(plugin_api::RegisterRequest::kEndpoint);
  const std::string_view resource = request.text(plugin_api::RegisterRequest::kResourceName);
  if (request.text(plugin_api::RegisterRequest::kVersion) != "v1beta1") {
    return invalid({"requested API version \"", request.text(plugin_api::RegisterRequest::kVersion),
                    "\" is not supported by kubelet. Supported version is [\"v1beta1\"]"});
  }
  if (!is_extended_resource(resource))
    return invalid({"the ResourceName \"", resource, "\" is invalid"});
  if (endpoint.empty() || endpoint == kRegistrationSocket || endpoint.starts_with('/') ||
      has_parent_component(endpoint) || endpoint.find('\0') != endpoint.npos)
    return invalid({"the endpoint \"", endpoint, "\" must name a socket in ", directory_});
  if (reserved_.contains(resource) || resource.starts_with(kOwnResourcePrefix)) {
    return {grpc::StatusCode::kAlreadyExists,
            join({"the resource ", resource, " belongs to Coracle's option device"})};
  }
  if (plugins_.size() >= kPluginResourcesMax && !plugins_.contains(resource))
    return {grpc::StatusCode::kResourceExhausted, "too many resources are registered"};
  return {};
}

grpc::Status PluginRegistry::on_call(std::string_view method,
                                     grpc::Message request,
                                     grpc::Writer&) {
  if (method != "/v1beta1.Registration/Register")
    return {grpc::StatusCode::kUnimplemented, join({"unknown method ", method})};
  if (plugins_.size() >= kPluginResourcesMax)
    std::erase_if(plugins_, [](const auto& entry) { return !entry.second->is_connected(); });
  grpc::Status status = check(request);
  if (!status.ok()) {
    LOG(kWarn, "node: refused a device plugin", kv("error", status.message));
    return status;
  }
  const std::string resource(request.text(plugin_api::RegisterRequest::kResourceName));
  const std::string socket =
      join({directory_, "/", request.text(plugin_api::RegisterRequest::kEndpoint)});
  LOG(kInfo, "node: device plugin registered", kv("resource", resource), kv("socket", socket));
  plugins_[resource] = std::make_unique<DevicePlugin>(ports_.clock, ports_.network, resource,
                                                      socket, [this] { on_change_(); });
  on_change_();
  return status;
}

}  // namespace coracle::node
