// SPDX-License-Identifier: GPL-2.0-or-later
// The devices of plugins. Each attempt to start a container goes one call further:
// GetPreferredAllocation, Allocate, PreStartContainer.
#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "node/device/devices.h"
#include "node/device/plugin_fields.h"

namespace coracle::node {
namespace {

constexpr Duration kPluginCallTimeout = minutes(2);  // the kubelet waits for ever
constexpr Duration kPreStartTimeout = seconds(30);   // as the kubelet
constexpr Duration kPluginRetryAfter = seconds(5);   // less than a container's first back-off

grpc::Writer& put_ids(grpc::Writer& out, uint32_t field, const std::vector<std::string>& ids) {
  for (const std::string& id : ids)
    out.item(field, id);
  return out;
}

Error no_plugin() {
  return fail(Code::kUnavailable, "the device plugin is not registered");
}

}  // namespace

Result<bool> Devices::add_plugin(const Request& request, const std::string& id) {
  PluginCall& last = calls_[{request.uid, request.container}];
  if (last.call != nullptr) return false;
  if (ports_.clock.now() < last.retry_at) return fail(Code::kUnavailable, last.error);
  DevicePlugin* const plugin = registry_ ? registry_->connected(request.resource) : nullptr;
  DeviceAllocation* const allocation = find(request);
  if (allocation == nullptr || !allocation->response) {
    if (plugin == nullptr) return no_plugin();
    const bool is_chosen = TRY(choose_from(*plugin, request));
    if (is_chosen) ask_allocate(*plugin, request);
    return false;
  }
  // As with the kubelet, a container restarts with what it had, whatever became of the plugin.
  if (plugin != nullptr && plugin->needs_pre_start() && allocation->pre_started != id) {
    ask_pre_start(*plugin, request, id);
    return false;
  }
  if (plugin == nullptr && allocation->needs_pre_start) return no_plugin();
  Result<> added =
      add_plugin_response(ports_.disk, grpc::Message(*allocation->response), prepared_);
  if (!prepared_.cdi.names.empty()) prepared_.cdi.directories = options_.cdi_directories;
  if (added) return true;
  allocation->response.reset();  // the next attempt asks again
  fail_call(request, added.error().message);
  return std::move(added.error());
}

// False while the plugin is asked for its preference.
Result<bool> Devices::choose_from(DevicePlugin& plugin, const Request& request) {
  DeviceAllocation* const known = find(request);
  std::vector<std::string> chosen = known != nullptr ? known->devices : std::vector<std::string>();
  std::erase_if(chosen, [&](const std::string& id) { return !plugin.is_healthy(id); });
  if (chosen.size() == request.count) return true;
  if (known != nullptr && !may_replace(*known))
    return fail(Code::kUnavailable, "a device of this container is missing or unhealthy");
  const auto choose = [&](const std::string& id) {
    if (chosen.size() < request.count && std::ranges::count(chosen, id) == 0) chosen.push_back(id);
  };
  for (const std::string& id : reusable(request)) {
    if (plugin.is_healthy(id)) choose(id);
  }
  std::set<std::string> available;
  for (const auto& [id, is_healthy] : plugin.devices()) {
    if (is_healthy) available.insert(id);
  }
  for (const DeviceAllocation& other : state_.allocations) {
    if (other.resource != request.resource) continue;
    for (const std::string& id : other.devices)
      available.erase(id);
  }
  if (chosen.size() + available.size() < request.count) {
    return fail(Code::kUnavailable,
                join({"not enough healthy devices; requested: ", std::to_string(request.count),
                      ", available: ", std::to_string(chosen.size() + available.size())}));
  }
  const auto preferred = std::exchange(calls_[{request.uid, request.container}].preferred, {});
  if (!preferred && plugin.has_preferences() && chosen.size() < request.count) {
    grpc::Writer question;
    put_ids(question, plugin_api::PreferredAllocationRequest::kAvailableDeviceIds,
            {available.begin(), available.end()});
    put_ids(question, plugin_api::PreferredAllocationRequest::kAvailableDeviceIds, chosen);
    put_ids(question, plugin_api::PreferredAllocationRequest::kMustIncludeDeviceIds, chosen)
        .number(plugin_api::PreferredAllocationRequest::kAllocationSize,
                static_cast<int64_t>(request.count));
    ask_preference(plugin, request, question);
    return false;
  }
  for (const std::string& id : preferred.value_or(std::vector<std::string>())) {
    if (available.contains(id)) choose(id);
  }
  for (const std::string& id : available)
    choose(id);
  assign(request, std::move(chosen));
  return true;
}

void Devices::fail_call(const Request& request, std::string error) {
  PluginCall& last = calls_[{request.uid, request.container}];
  last.error = std::move(error);
  last.retry_at = ports_.clock.now() + kPluginRetryAfter;
}

// A callback's copy of the request outlives the Pod's tree, and does not use Request::pod.
Devices::PluginCall& Devices::end_call(const Request& request,
                                       std::string_view method,
                                       const grpc::Status& status) {
  PluginCall& last = calls_[{request.uid, request.container}];
  last.call.reset();
  if (!status.ok()) fail_call(request, join({method, " failed: ", status.text()}));
  wake();
  return last;
}

void Devices::ask_preference(DevicePlugin& plugin,
                             const Request& request,
                             const grpc::Writer& question) {
  const auto done = [this, request](const grpc::Status& status, grpc::Message reply) {
    PluginCall& last = end_call(request, "GetPreferredAllocation", status);
    if (!status.ok()) return;
    const std::vector<std::string_view> ids = reply.message(plugin_api::ContainerList::kContainers)
                                                  .texts(plugin_api::DeviceList::kDeviceIds);
    last.preferred.emplace(ids.begin(), ids.end());
  };
  calls_[{request.uid, request.container}].call = plugin.channel().call(
      "/v1beta1.DevicePlugin/GetPreferredAllocation",
      grpc::Writer().message(plugin_api::ContainerList::kContainers, question), kPluginCallTimeout,
      done);
}

void Devices::ask_allocate(DevicePlugin& plugin, const Request& request) {
  const auto done = [this, request](const grpc::Status& status, grpc::Message reply) {
    end_call(request, "Allocate", status);
    DeviceAllocation* const allocation = find(request);
    if (!status.ok() || allocation == nullptr) return;
    if (!reply.has(plugin_api::ContainerList::kContainers))
      return fail_call(request, "Allocate returned no container response");
    allocation->response = reply.text(plugin_api::ContainerList::kContainers);
  };
  DeviceAllocation& allocation = *find(request);
  allocation.missing_since.reset();
  allocation.needs_pre_start = plugin.needs_pre_start();
  grpc::Writer ids;
  put_ids(ids, plugin_api::DeviceList::kDeviceIds, allocation.devices);
  calls_[{request.uid, request.container}].call =
      plugin.channel().call("/v1beta1.DevicePlugin/Allocate",
                            grpc::Writer().message(plugin_api::ContainerList::kContainers, ids),
                            kPluginCallTimeout, done);
}

void Devices::ask_pre_start(DevicePlugin& plugin, const Request& request, const std::string& id) {
  const auto done = [this, request, id](const grpc::Status& status, grpc::Message) {
    end_call(request, "PreStartContainer", status);
    DeviceAllocation* const allocation = find(request);
    if (allocation != nullptr && status.ok()) allocation->pre_started = id;
  };
  grpc::Writer ids;
  put_ids(ids, plugin_api::DeviceList::kDeviceIds, find(request)->devices);
  calls_[{request.uid, request.container}].call =
      plugin.channel().call("/v1beta1.DevicePlugin/PreStartContainer", ids, kPreStartTimeout, done);
}

}  // namespace coracle::node
