// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/devices.h"

#include <algorithm>
#include <utility>

#include "api/device/kinds.h"
#include "api/quantity.h"
#include "api/skim.h"
#include "base/log.h"

namespace coracle::node {
namespace {

// USB devices appear some seconds after a boot or a reset.
constexpr Duration kReplaceDeviceAfter = seconds(30);

// Not a parent such as /var/lib or /: that is what monitoring Pods mount.
bool mounts_plugin_directory(json::Node pod, std::string_view directory) {
  for (const json::Node volume : pod["spec"]["volumes"]) {
    std::string_view path = volume["hostPath"]["path"].string();
    while (path.ends_with('/'))
      path.remove_suffix(1);
    if (path.empty()) continue;
    if (path == directory || path == directory.substr(0, directory.rfind('/'))) return true;
  }
  return false;
}

bool runs_before_others(json::Node pod, std::string_view name) {
  for (const json::Node container : pod["spec"]["initContainers"]) {
    if (container["name"].string() == name) return container["restartPolicy"].string() != "Always";
  }
  return false;
}

DeviceReadiness unavailable(Error error) {
  return {DeviceReadiness::State::kUnavailable, std::move(error.message)};
}

}  // namespace

Devices::Devices(const DevicePorts& ports, api::Client& client, DeviceOptions options)
    : ports_(ports),
      client_(client),
      options_(std::move(options)),
      checkpoint_({ports.clock, ports.disk, ports.queues},
                  {options_.data_directory, options_.run_directory},
                  {this, &Devices::wake}) {}

void Devices::start(std::unique_ptr<DeviceHost> host) {
  host_ = std::move(host);
  checkpoint_.load();
  for (const DevicePattern& pattern : options_.patterns)
    advertise(pattern.resource);
  if (options_.listens_at_start) listen_for_plugins();
  if (options_.patterns.empty() && state_.slices == 0) return schedule();

  publisher_ = std::make_unique<SlicePublisher>(client_, ports_.clock, options_.node_name,
                                                [this] { schedule(); });
  subscription_ += client_.subscribe({this, &Devices::on_change});

  on_files_changed();
}

// --- Inputs

void Devices::schedule() {
  if (host_ != nullptr && !state_.resources.empty()) ports_.clock.at_turn_end(*this);
}

void Devices::wake() {
  must_wake_ = true;
  schedule();
}

void Devices::on_pod_changed(json::Node pod) {
  const std::string_view uid = pod["metadata"]["uid"].string();
  if (host_ == nullptr) return;
  if (registry_ == nullptr && uid != listen_tried_for_ && !host_->has_ended(uid) &&
      mounts_plugin_directory(pod, options_.plugin_directory)) {
    listen_tried_for_ = uid;
    listen_for_plugins();
  }
  if (state_.resources.empty()) return;
  bool uses_devices = !pod || pod["spec"]["resourceClaims"].size() > 0;
  for (const char* list : {"initContainers", "containers"}) {
    for (const json::Node container : pod["spec"][list])
      uses_devices = uses_devices || !requests_of(pod, container).empty();
  }
  if (uses_devices) schedule();
}

void Devices::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (&object.kind() == &api::kResourceClaimKind) return wake();
  const bool is_own_node = &object.kind() == &api::kNode && object.name() == options_.node_name;
  if ((is_own_node && change.type == api::ChangeType::kAdded) ||
      (&object.kind() == &api::kResourceSlice &&
       api::skim(object.text(), {"spec", "nodeName"}) == options_.node_name))
    schedule();
}

// A directory that appears is scanned again once it is watched, so that no entry is missed.
void Devices::on_files_changed() {
  constexpr int kScansMax = 8;
  bool has_new_watch = true;
  for (int round = 0; round < kScansMax && has_new_watch; ++round) {
    DeviceScan scan = scan_devices(ports_.disk, options_.patterns, local_, state_.pinned_names);
    for (const LocalDevice& device : scan.devices) {
      if (local(device.name) == nullptr)
        LOG(kInfo, "node: found a device", kv("path", device.path), kv("name", device.name));
    }
    for (const LocalDevice& device : local_) {
      if (std::ranges::count(scan.devices, device.name, &LocalDevice::name) == 0)
        LOG(kInfo, "node: a device is gone", kv("path", device.path), kv("name", device.name));
    }
    local_ = std::move(scan.devices);
    has_new_watch = false;
    for (const std::string& directory : scan.directories) {
      if (watches_.contains(directory)) continue;
      watches_[directory] = ports_.files->watch(directory, *this);
      has_new_watch = true;
    }
    wanted_watches_ = std::move(scan.directories);
  }
  host_->on_capacity_changed();
  wake();
}

void Devices::on_plugins_changed() {
  for (const auto& [resource, plugin] : registry_->plugins())
    advertise(resource);
  host_->on_capacity_changed();
  wake();
}

void Devices::listen_for_plugins() {
  if (options_.plugin_directory.empty()) return;
  std::set<std::string, std::less<>> reserved;
  for (const DevicePattern& pattern : options_.patterns)
    reserved.insert(pattern.resource);
  registry_ = std::make_unique<PluginRegistry>(
      PluginRegistry::Ports{ports_.clock, ports_.disk, ports_.network, ports_.budget},
      options_.plugin_directory, std::move(reserved),
      Callback<>(this, &Devices::on_plugins_changed));
  const Result<> outcome = registry_->listen();
  if (outcome) return;
  registry_.reset();
  // At the start nobody may have asked for plugins, as on a read-only root file system.
  if (listen_tried_for_.empty()) {
    LOG(kInfo, "node: device plugins cannot register", kv("error", outcome.error().message));
  } else {
    LOG(kWarn, "node: device plugins cannot register", kv("error", outcome.error().message));
  }
}

// A resource stays known without its plugin: a Pod must wait for it, not start without devices.
void Devices::advertise(const std::string& resource) {
  if (!state_.resources.insert(resource).second) return;
  if (state_.resources.size() <= 2 * kPluginResourcesMax) return;
  std::erase_if(state_.resources, [this](const std::string& name) {
    return !is_local(name) && (registry_ == nullptr || !registry_->plugins().contains(name)) &&
           std::ranges::count(state_.allocations, name, &DeviceAllocation::resource) == 0;
  });
}

// --- The turn

// Local devices are allocated when their Pod arrives, not when its images do: the scheduler waits
// to see that in the ResourceSlice.
void Devices::on_turn_end() {
  std::erase_if(watches_,
                [this](const auto& watch) { return !wanted_watches_.contains(watch.first); });
  release_ended();
  if (!options_.patterns.empty()) {
    for (const api::ObjectRef& pod : host_->active_pods()) {
      json::Tree tree;
      static_cast<void>(allocate_local(pod->parse(tree)));  // prepare() reports the failure
    }
  }
  if (publisher_ != nullptr) publisher_->publish(published_devices(), state_.slices);
  checkpoint_.save();
  if (std::exchange(must_wake_, false)) host_->wake_pods();
}

void Devices::release_ended() {
  const size_t allocations =
      std::erase_if(state_.allocations,
                    [this](const DeviceAllocation& each) { return host_->has_ended(each.pod); });
  const size_t grants = std::erase_if(state_.grants, [this](const DeviceGrant& each) {
    return !host_->is_running(each.pod, each.container);
  });
  std::erase_if(calls_, [this](const auto& each) { return host_->has_ended(each.first.first); });
  if (allocations + grants > 0) must_wake_ = true;
}

// --- Containers

DeviceReadiness Devices::prepare(json::Node pod, json::Node container, const std::string& id) {
  const std::string uid(pod["metadata"]["uid"].string());
  prepared_for_ = {uid, std::string(container["name"].string())};
  prepared_ = {};
  const std::vector<Request> requests = requests_of(pod, container);
  if (requests.empty() && pod["spec"]["resourceClaims"].size() == 0) return {};
  prepared_grants_.clear();
  release_ended();
  schedule();
  if (Result<> added = add_local(pod, container); !added) return unavailable(added.error());
  for (const Request& request : requests) {
    if (is_local(request.resource)) continue;
    Result<bool> added = add_plugin(request, id);
    if (!added) return unavailable(std::move(added.error()).with(request.resource));
    if (!*added) return {DeviceReadiness::State::kPending};
  }
  checkpoint_.save();
  const bool is_durable = std::ranges::all_of(
      state_.allocations,
      [&](const DeviceAllocation& each) { return each.pod != uid || each.is_durable; });
  if (!is_durable) return {DeviceReadiness::State::kPending};
  state_.grants.insert(state_.grants.end(), prepared_grants_.begin(), prepared_grants_.end());
  checkpoint_.save();
  return {};
}

ContainerDevices Devices::of(std::string_view pod_uid, std::string_view container) const {
  return prepared_for_.first == pod_uid && prepared_for_.second == container ? prepared_
                                                                             : ContainerDevices();
}

bool Devices::is_local(std::string_view resource) const {
  return resource.starts_with(kOwnResourcePrefix) ||
         std::ranges::count(options_.patterns, resource, &DevicePattern::resource) > 0;
}

// An extended resource that somebody else advertises on the Node is only a number.
std::vector<Devices::Request> Devices::requests_of(json::Node pod, json::Node container) const {
  std::vector<Request> requests;
  for (const json::Node limit : container["resources"]["limits"]) {
    if (limit.key().find('/') == std::string_view::npos) continue;
    std::string resource(limit.key());
    const int64_t count = api::quantity_value(limit.string()).value_or(0);
    if (count <= 0 || (!is_local(resource) && !state_.resources.contains(resource))) continue;
    requests.push_back({pod, std::string(pod["metadata"]["uid"].string()),
                        std::string(container["name"].string()), std::move(resource),
                        static_cast<size_t>(std::min<int64_t>(count, INT32_MAX))});
  }
  return requests;
}

DeviceAllocation* Devices::find(const Request& request) {
  for (DeviceAllocation& each : state_.allocations) {
    if (each.pod == request.uid && each.container == request.container &&
        each.resource == request.resource)
      return &each;
  }
  return nullptr;
}

std::vector<std::string> Devices::reusable(const Request& request) const {
  std::set<std::string> devices;
  for (const bool adding : {true, false}) {
    for (const DeviceAllocation& each : state_.allocations) {
      if (each.pod != request.uid || each.resource != request.resource ||
          each.container == request.container ||
          runs_before_others(request.pod, each.container) != adding)
        continue;
      for (const std::string& device : each.devices) {
        if (adding) devices.insert(device);
        if (!adding) devices.erase(device);
      }
    }
  }
  return {devices.begin(), devices.end()};
}

void Devices::assign(const Request& request, std::vector<std::string> devices) {
  DeviceAllocation made{request.uid, request.container, request.resource, {}, std::move(devices)};
  if (DeviceAllocation* known = find(request)) {
    *known = std::move(made);
  } else {
    state_.allocations.push_back(std::move(made));
  }
}

// Whether a device of this allocation has been missing for so long that another may take its place.
bool Devices::may_replace(DeviceAllocation& allocation) {
  const Mono now = ports_.clock.now();
  if (!allocation.missing_since) allocation.missing_since = now;
  const Mono due = *allocation.missing_since + kReplaceDeviceAfter;
  if (now >= due) return true;
  if (replace_timer_ == nullptr) replace_timer_ = ports_.clock.timer(*this);
  if (!replace_timer_->armed()) replace_timer_->arm(due);
  return false;
}

void Devices::put_resources(json::Node capacity, json::Node allocatable) const {
  for (const std::string& resource : state_.resources) {
    auto all = std::ranges::count(local_, resource, &LocalDevice::resource);
    auto healthy = all;
    if (const DevicePlugin* plugin = registry_ ? registry_->connected(resource) : nullptr) {
      for (const auto& [id, is_healthy] : plugin->devices()) {
        ++all;
        healthy += is_healthy ? 1 : 0;
      }
    }
    // The API server stores 1000 as "1k".
    capacity.set(resource, api::canonical_quantity(std::to_string(all)).value_or("0"));
    allocatable.set(resource, api::canonical_quantity(std::to_string(healthy)).value_or("0"));
  }
}

}  // namespace coracle::node
