// SPDX-License-Identifier: GPL-2.0-or-later
// The devices of the option `device`: who gets which, as an extended resource or through a claim.
#include <algorithm>
#include <utility>

#include "api/device/claims.h"
#include "api/device/kinds.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "node/device/devices.h"

namespace coracle::node {
namespace {

Error device_error(std::initializer_list<std::string_view> message) {
  return fail(Code::kUnavailable, join(message));
}

bool has_device(const std::vector<std::string>& devices, std::string_view name) {
  return std::ranges::find(devices, name) != devices.end();
}

// "coracle.io/rs-485" -> "CORACLE_DEVICE_RS_485"
std::string device_variable(std::string_view name) {
  std::string variable = "CORACLE_DEVICE_";
  for (const char c : name.substr(name.rfind('/') + 1)) {
    const bool is_plain = (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    variable += c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : is_plain ? c : '_';
  }
  return variable;
}

// A null Node if the claim is unknown.
json::Node read_claim(const api::State& state, json::Node pod, json::Node entry, json::Tree& tree) {
  const std::string_view name = api::resource_claim_name(pod, entry);
  if (name.empty()) return {};
  const api::ObjectRef claim =
      state.get(api::kResourceClaimKind, pod["metadata"]["namespace"].string(), name);
  return claim ? claim->parse(tree) : json::Node();
}

json::Node results_of(json::Node claim) {
  return claim["status"]["allocation"]["devices"]["results"];
}

// The devices that one item of a container's resources.claims selects.
Result<std::vector<std::string>> selected_devices(const api::State& state,
                                                  json::Node pod,
                                                  json::Node item) {
  const std::string_view request = item["request"].string();
  std::vector<std::string> devices;
  for (const json::Node entry : pod["spec"]["resourceClaims"]) {
    if (entry["name"].string() != item["name"].string()) continue;
    json::Tree tree;
    for (const json::Node result : results_of(read_claim(state, pod, entry, tree))) {
      if (request.empty() || result["request"].string() == request)
        devices.emplace_back(result["device"].string());
    }
  }
  if (devices.empty() && !request.empty())
    return device_error({"claim \"", item["name"].string(), "\" has no request \"", request, "\""});
  return devices;
}

}  // namespace

const LocalDevice* Devices::local(std::string_view name) const {
  const auto found = std::ranges::find(local_, name, &LocalDevice::name);
  return found == local_.end() ? nullptr : &*found;
}

// The kernel reuses the number of an unplugged device, and a running container keeps its access.
const DeviceGrant* Devices::stale_grant(const LocalDevice& device) const {
  for (const DeviceGrant& grant : state_.grants) {
    if (grant.number == device.number && grant.device != device.name &&
        host_->is_running(grant.pod, grant.container))
      return &grant;
  }
  return nullptr;
}

// --- Allocation

Result<> Devices::allocate_local(json::Node pod) {
  for (const json::Node entry : pod["spec"]["resourceClaims"])
    TRY(allocate_claim(pod, entry));
  for (const char* list : {"initContainers", "containers"}) {
    for (const json::Node container : pod["spec"][list]) {
      for (const Request& request : requests_of(pod, container)) {
        if (is_local(request.resource) && find(request) == nullptr)
          TRY(allocate_resource(request, {}));
      }
    }
  }
  return {};
}

// The scheduler chose the devices. It may have been wrong, so the node has the last word.
Result<> Devices::allocate_claim(json::Node pod, json::Node entry) {
  const std::string uid(pod["metadata"]["uid"].string());
  json::Tree tree;
  const json::Node claim = read_claim(client_.state(), pod, entry, tree);
  const std::string about = join({"ResourceClaim \"", api::resource_claim_name(pod, entry), "\""});
  if (!claim)
    return device_error({"the ResourceClaim for \"", entry["name"].string(), "\" does not exist"});
  if (!claim["status"]["allocation"]) {
    return device_error({about,
                         " is not allocated: only the scheduler does that, so create the "
                         "Pod again, with a nodeSelector instead of spec.nodeName"});
  }
  if (!api::is_claim_reserved_for(claim, uid))
    return device_error({about, " is not reserved for this Pod"});
  DeviceAllocation wanted{uid, {}, {}, std::string(claim["metadata"]["uid"].string()), {}};
  for (const json::Node result : results_of(claim)) {
    const std::string_view driver = result["driver"].string();
    if (driver != api::kDeviceDriver)
      return device_error({about, ": the DRA driver ", driver, " is not supported by Coracle"});
    if (result["pool"].string() != options_.node_name)
      return device_error({about, " has devices of node ", result["pool"].string()});
    wanted.devices.emplace_back(result["device"].string());
  }
  if (wanted.devices.empty()) return {};
  if (options_.patterns.empty()) return device_error({about, ": this node offers no devices"});
  for (const DeviceAllocation& other : state_.allocations) {
    if (other.pod == uid && other.claim == wanted.claim && other.devices == wanted.devices)
      return {};
  }
  for (const DeviceAllocation& other : state_.allocations) {
    if (other.claim == wanted.claim || (other.claim.empty() && !is_local(other.resource))) continue;
    for (const std::string& device : other.devices) {
      if (has_device(wanted.devices, device))
        return device_error({"device ", device, " is in use by Pod ", host_->name_of(other.pod)});
    }
  }
  state_.allocations.push_back(std::move(wanted));
  return {};
}

// Of the claims of this node's Pods, also where allocate_claim() has not succeeded yet.
std::set<std::string> Devices::claimed_devices() const {
  std::set<std::string> devices;
  for (const api::ObjectRef& object : host_->active_pods()) {
    json::Tree tree;
    const json::Node pod = object->parse(tree);
    for (const json::Node entry : pod["spec"]["resourceClaims"]) {
      json::Tree claim_tree;
      for (const json::Node result :
           results_of(read_claim(client_.state(), pod, entry, claim_tree))) {
        if (result["pool"].string() == options_.node_name)
          devices.emplace(result["device"].string());
      }
    }
  }
  return devices;
}

Result<> Devices::allocate_resource(const Request& request, std::vector<std::string> kept) {
  for (std::string& name : reusable(request)) {
    if (kept.size() < request.count && local(name) != nullptr && !has_device(kept, name))
      kept.push_back(std::move(name));
  }
  std::set<std::string> taken = claimed_devices();
  for (const DeviceAllocation& other : state_.allocations) {
    if (!other.claim.empty() || is_local(other.resource))
      taken.insert(other.devices.begin(), other.devices.end());
  }
  std::vector<const LocalDevice*> available;
  for (const LocalDevice& device : local_) {
    if (device.resource == request.resource && !taken.contains(device.name) &&
        stale_grant(device) == nullptr)
      available.push_back(&device);
  }
  if (kept.size() + available.size() < request.count) {
    return device_error({request.resource,
                         ": not enough free devices; requested: ", std::to_string(request.count),
                         ", available: ", std::to_string(kept.size() + available.size())});
  }
  sort(available, [](const LocalDevice* a, const LocalDevice* b) { return a->path < b->path; });
  for (size_t at = 0; kept.size() < request.count; ++at)
    kept.push_back(available[at]->name);
  assign(request, std::move(kept));
  return {};
}

// --- Containers

// The devices of an extended resource are interchangeable; those of a claim are not.
Result<> Devices::replace_missing(const Request& request) {
  DeviceAllocation& allocation = *find(request);
  std::vector<std::string> present = allocation.devices;
  std::erase_if(present, [this](const std::string& name) { return local(name) == nullptr; });
  if (present.size() == allocation.devices.size()) {
    allocation.missing_since.reset();
    return {};
  }
  return may_replace(allocation) ? allocate_resource(request, std::move(present)) : Result<>();
}

Result<> Devices::add_local(json::Node pod, json::Node container) {
  TRY(allocate_local(pod));
  for (const Request& request : requests_of(pod, container)) {
    if (!is_local(request.resource)) continue;
    static_cast<void>(replace_missing(request));  // the next line names what is missing
    TRY(add_local_devices(request.resource, find(request)->devices));
  }
  for (const json::Node item : container["resources"]["claims"]) {
    const std::vector<std::string> devices = TRY(selected_devices(client_.state(), pod, item));
    TRY(add_local_devices(item["name"].string(), devices));
  }
  return {};
}

Result<> Devices::add_local_devices(std::string_view name,
                                    const std::vector<std::string>& devices) {
  std::string paths;
  for (const std::string& wanted : devices) {
    const LocalDevice* device = local(wanted);
    if (device == nullptr) return device_error({"device ", wanted, " is not plugged in"});
    if (const DeviceGrant* grant = stale_grant(*device)) {
      return device_error({"Pod ", host_->name_of(grant->pod), " can still open ", device->path,
                           ", which was another device when it started: restart that Pod"});
    }
    prepared_.nodes.push_back({device->path, device->path, "rwm", device->stat, true});
    prepared_grants_.push_back({prepared_for_.first, prepared_for_.second, wanted, device->number});
    paths += join({paths.empty() ? "" : ",", device->path});
  }
  std::string variable = device_variable(name);
  for (auto& [known, value] : prepared_.variables) {
    if (known != variable) continue;
    value += join({",", paths});
    return {};
  }
  prepared_.variables.emplace_back(std::move(variable), std::move(paths));
  return {};
}

// --- ResourceSlices

// A device that a Pod has stays in the list while it is unplugged: the scheduler counts on that.
std::vector<PublishedDevice> Devices::published_devices() const {
  std::map<std::string_view, PublishedDevice> by_name;
  if (options_.patterns.empty()) return {};
  for (const LocalDevice& device : local_) {
    PublishedDevice& published = by_name[device.name] = {device, {}};
    if (stale_grant(device) != nullptr)
      published.taints.push_back({api::kDeviceNumberInUseTaint, {}});
  }
  for (const DeviceAllocation& allocation : state_.allocations) {
    const bool is_claim = !allocation.claim.empty();
    if (!is_claim && !is_local(allocation.resource)) continue;
    const std::string_view key = is_claim ? api::kDeviceClaimedTaint : api::kDeviceInUseTaint;
    for (const std::string& name : allocation.devices) {
      const auto [at, is_unplugged] = by_name.try_emplace(name);
      PublishedDevice& published = at->second;
      if (is_unplugged) {
        published.device.name = name;
        published.device.resource = allocation.resource;
        published.taints.push_back({api::kDeviceUnpluggedTaint, {}});
      }
      if (std::ranges::count(published.taints, key, &PublishedDevice::Taint::key) == 0)
        published.taints.push_back({key, is_claim ? allocation.claim : allocation.pod});
    }
  }
  std::vector<PublishedDevice> all;
  all.reserve(by_name.size());
  for (auto& [name, published] : by_name)
    all.push_back(std::move(published));
  return all;
}

}  // namespace coracle::node
