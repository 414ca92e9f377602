// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/pod_devices.h"

#include <algorithm>
#include <set>

#include "api/device/kinds.h"
#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::scheduler {
namespace {

constexpr std::string_view kCannotAllocate = "cannot allocate all claims";
constexpr size_t kNoSlot = SIZE_MAX;
constexpr size_t kObjectBytesPerCost = 10;
constexpr size_t kCostPerSourceByte = 4;  // This also bounds the memory of compiled selectors.

struct SliceDevice {
  json::Node node;
  std::string_view name;
  std::string_view resource;
  std::string_view holder;  // the Pod that has it as an extended resource
  bool is_allocated = false;
  bool is_unplugged = false;
  bool is_tainted = false;
  bool is_free() const { return !is_allocated && !is_tainted; }
};

class NodeDevices {
 public:
  NodeDevices(const DeviceInventory& inventory, std::string_view node) {
    std::set<std::string_view>
        names;  // a device that moves to another slice is in both for a while
    for (const api::ObjectRef& slice : inventory.slices_of(node)) {
      trees_.push_back(std::make_unique<json::Tree>());
      for (const json::Node device : slice->parse(*trees_.back())["spec"]["devices"]) {
        if (!names.insert(device["name"].string()).second) continue;
        all.push_back(read(device));
        all.back().is_allocated = inventory.is_allocated(node, all.back().name);
      }
    }
  }

  std::vector<SliceDevice> all;

 private:
  static SliceDevice read(json::Node node) {
    SliceDevice device{node,
                       node["name"].string(),
                       node["attributes"][api::kResourceAttribute]["string"].string(),
                       {}};
    for (const json::Node taint : node["taints"]) {
      const std::string_view key = taint["key"].string();
      device.is_tainted = device.is_tainted || taint["effect"].string() != "None";
      device.is_unplugged = device.is_unplugged || key == api::kDeviceUnpluggedTaint;
      if (key == api::kDeviceInUseTaint) device.holder = taint["value"].string();
    }
    return device;
  }

  std::vector<std::unique_ptr<json::Tree>> trees_;
};

int64_t amount_of(const Amounts& amounts, std::string_view resource) {
  for (const auto& [name, amount] : amounts.extended) {
    if (name == resource) return amount;
  }
  return 0;
}

// A Pod on the node wants this resource, and the node has not shown which devices it got.
bool awaits_devices(const Board& board,
                    const NodeOffer& node,
                    const NodeDevices& devices,
                    std::string_view resource) {
  for (const Placed* placed : board.node(node.name)->pods) {
    if (placed->deleting || amount_of(placed->shape->needs.requests, resource) == 0) continue;
    const api::ObjectRef pod = board.state()->get(api::kPod, placed->name.ns, placed->name.name);
    if (!pod) continue;
    // The node knows a mirror Pod by the UID of its static Pod.
    const std::string_view static_uid =
        api::skim(pod->text(), {"metadata", "annotations", "kubernetes.io/config.mirror"});
    const std::string_view uid = static_uid.empty() ? pod->uid() : static_uid;
    if (std::ranges::none_of(devices.all, [&](const SliceDevice& device) {
          return device.resource == resource && device.holder == uid;
        }))
      return true;
  }
  return false;
}

Error claim_problem(std::initializer_list<std::string_view> message) {
  return fail(Code::kUnavailable, join(message));
}

Error device_cost_exceeded() {
  return claim_problem({"the Pod's claims and device selectors exceed the total cost limit of ",
                        std::to_string(kDeviceCostMax)});
}

}  // namespace

std::string_view lacks_devices(const Board& board,
                               const NodeOffer& node,
                               std::string_view resource,
                               int64_t count) {
  const NodeDevices devices(board.devices(), node.name);
  bool is_published = false;
  bool is_in_transit = false;
  int64_t usable = 0;
  for (const SliceDevice& device : devices.all) {
    if (device.resource != resource) continue;
    is_published = true;
    is_in_transit = is_in_transit || (device.is_allocated && !device.is_tainted);
    if (device.is_free() || !device.holder.empty()) ++usable;
  }
  if (is_published && count > usable - amount_of(node.used, resource)) return kInsufficient;
  return is_in_transit ? "node(s) are still preparing a claim on " : "";
}

// Gives each slot, which is one device of a request, a device of its own (Kuhn's algorithm).
struct PodDevices::Matching {
  struct Slot {
    const Request* request;
    std::vector<size_t> candidates;
  };
  const NodeDevices& devices;
  std::vector<Slot> slots = {};
  std::vector<size_t> slot_of = std::vector<size_t>(devices.all.size(), kNoSlot);  // by device

  bool add(const Request& request, const std::vector<size_t>& candidates) {
    slots.push_back({&request, candidates});
    std::vector<bool> visited(slot_of.size());
    return fill(slots.size() - 1, visited);
  }

  bool fill(size_t slot, std::vector<bool>& visited) {
    for (const bool may_move : {false, true}) {
      for (const size_t device : slots[slot].candidates) {
        if (visited[device] || (!may_move && slot_of[device] != kNoSlot)) continue;
        visited[device] = true;
        if (may_move && !fill(slot_of[device], visited)) continue;
        slot_of[device] = slot;
        return true;
      }
    }
    return false;
  }
};

PodDevices::PodDevices(const Board& board, const Shape& pod) : board_(board), pod_(pod) {
  for (const std::string& name : pod.resource_claims) {
    const Result<> read = read_claim(*board.state(), {&api::kResourceClaimKind, pod.ns, name});
    if (read) continue;
    problem_ = read.error().message;
    return;
  }
}

Result<> PodDevices::charge(size_t cost) {
  cost_left_ -= static_cast<int64_t>(cost);
  return cost_left_ < 0 ? Result<>(device_cost_exceeded()) : Result<>();
}

Result<> PodDevices::read_claim(const api::State& state, const api::Key& key) {
  const std::string about = join({"resourceclaim \"", key.name, "\""});
  const api::ObjectRef object = state.get(*key.kind, key.ns, key.name);
  if (!object) return claim_problem({about, " not found"});
  if (object->deleting()) return claim_problem({about, " is being deleted"});
  TRY(charge(object->text().size() / kObjectBytesPerCost).with(about));
  json::Tree tree;
  const json::Node claim = object->parse(tree);
  if (const json::Node allocation = claim["status"]["allocation"])
    return read_allocation(allocation).with(about);
  if (board_.devices().is_assumed(key))
    return claim_problem({about, " is in the process of being allocated"});
  pending_.push_back(key.name);
  for (const json::Node request : claim["spec"]["devices"]["requests"])
    TRY(read_request(state, key.name, request).with(about));
  return {};
}

Result<> PodDevices::read_allocation(json::Node allocation) {
  for (const json::Node result : allocation["devices"]["results"]) {
    const std::string_view driver = result["driver"].string();
    if (driver != api::kDeviceDriver)
      return claim_problem({"the DRA driver ", driver, " is not supported by Coracle"});
  }
  if (!allocation["nodeSelector"]) return {};
  bound_to_.emplace_back();
  for (const json::Node term : allocation["nodeSelector"]["nodeSelectorTerms"])
    bound_to_.back().push_back(read_term(term));
  return {};
}

Result<> PodDevices::read_request(const api::State& state,
                                  const std::string& claim,
                                  json::Node request) {
  const json::Node exactly = request["exactly"];
  const int64_t count = std::clamp<int64_t>(exactly["count"].integer(), 0, INT32_MAX);
  Request made{claim, std::string(request["name"].string()), static_cast<size_t>(count), {}};
  const std::string_view class_name = exactly["deviceClassName"].string();
  const api::ObjectRef device_class = state.get(api::kDeviceClass, {}, class_name);
  if (!device_class)
    return claim_problem({"request ", made.name, ": device class ", class_name, " does not exist"});
  TRY(charge(device_class->text().size() / kObjectBytesPerCost));
  json::Tree tree;
  for (const json::Node holder : {device_class->parse(tree)["spec"], exactly}) {
    for (const json::Node selector : holder["selectors"]) {
      const std::string_view source = selector["cel"]["expression"].string();
      TRY(charge(source.size() * kCostPerSourceByte));
      api::DeviceSelector compiled = TRY(api::DeviceSelector::compile(source));
      made.selectors.push_back(std::move(compiled));
    }
  }
  requests_.push_back(std::move(made));
  return {};
}

// As upstream, a selector that fails stops the allocation: it may be wrong about other devices too.
bool PodDevices::selects(const Request& request, json::Node device) const {
  for (const api::DeviceSelector& selector : request.selectors) {
    if (!problem_.empty()) return false;
    Result<bool> matches = selector.matches(api::kDeviceDriver, device, cost_left_);
    if (cost_left_ < 0) matches = device_cost_exceeded();
    if (!matches) {
      problem_ = join({"resourceclaim \"", request.claim, "\": request ", request.name, ": ",
                       matches.error().message});
    }
    if (!matches || !*matches) return false;
  }
  return true;
}

std::string_view PodDevices::allocate(const NodeOffer& node, Allocations& made) const {
  if (!problem_.empty()) return kCannotAllocate;
  const int64_t before = cost_left_;
  cost_left_ += kDeviceCostPerNode;
  const std::string_view why = match(node, made);
  cost_left_ = std::min(cost_left_, before);
  return why;
}

std::string_view PodDevices::match(const NodeOffer& node, Allocations& made) const {
  for (const std::vector<NodeTerm>& terms : bound_to_) {
    if (std::ranges::none_of(terms, [&](const NodeTerm& term) { return term_matches(term, node); }))
      return "resourceclaim not available on the node";
  }
  const std::string_view failure =
      board_.devices().has_other_driver(node.name)
          ? "cannot allocate all claims (Coracle supports no DRA driver but coracle.io)"
          : kCannotAllocate;
  const NodeDevices devices(board_.devices(), node.name);
  Matching matching{devices};
  std::map<std::string_view, size_t> sizes;  // by claim
  for (const Request& request : requests_) {
    std::vector<size_t> candidates;
    for (size_t at = 0; at < devices.all.size(); ++at) {
      const SliceDevice& device = devices.all[at];
      if (device.is_unplugged || (request.count > 0 && !device.is_free())) continue;
      if (!selects(request, device.node)) continue;
      if (!device.is_free()) return failure;
      candidates.push_back(at);
    }
    const size_t count = request.count > 0 ? request.count : candidates.size();
    if ((sizes[request.claim] += count) > api::kClaimDevicesMax)
      return "a claim would have more than 32 devices";
    if (count == 0) return failure;
    for (size_t slot = 0; slot < count; ++slot) {
      if (!matching.add(request, candidates)) return failure;
    }
  }
  const std::string_view why = check_resources(node, matching);
  if (why.empty()) made = describe(node, matching);
  return why;
}

// The chosen devices must not be needed as an extended resource, by other Pods or by this one.
std::string_view PodDevices::check_resources(const NodeOffer& node,
                                             const Matching& matching) const {
  const std::vector<SliceDevice>& all = matching.devices.all;
  std::set<std::string_view> used;
  std::map<std::string_view, int64_t> left;
  for (size_t at = 0; at < all.size(); ++at) {
    if (matching.slot_of[at] != kNoSlot) {
      used.insert(all[at].resource);
    } else if (all[at].is_free()) {
      ++left[all[at].resource];
    }
  }
  for (const std::string_view resource : used) {
    if (left[resource] < amount_of(pod_.needs.requests, resource)) return kCannotAllocate;
    if (awaits_devices(board_, node, matching.devices, resource))
      return "node(s) are still choosing devices for other Pods";
  }
  return {};
}

PodDevices::Allocations PodDevices::describe(const NodeOffer& node,
                                             const Matching& matching) const {
  Allocations all;
  for (const std::string& claim : pending_) {
    json::Tree tree;
    const json::Node allocation = tree.make_object();
    const json::Node devices = allocation.object("devices");
    for (size_t slot = 0; slot < matching.slots.size(); ++slot) {
      const Request& request = *matching.slots[slot].request;
      if (request.claim != claim) continue;
      const auto at = std::ranges::find(matching.slot_of, slot) - matching.slot_of.begin();
      const json::Node result = devices.array("results").append_object();
      result.set("request", request.name);
      result.set("driver", api::kDeviceDriver);
      result.set("pool", node.name);
      result.set("device", matching.devices.all[static_cast<size_t>(at)].name);
    }
    if (devices["results"]) {
      const json::Node term =
          allocation.object("nodeSelector").array("nodeSelectorTerms").append_object();
      const json::Node name = term.array("matchFields").append_object();
      name.set("key", "metadata.name");
      name.set("operator", "In");
      name.array("values").append(std::string_view(node.name));
    }
    all[claim] = json::write(allocation);
  }
  return all;
}

}  // namespace coracle::scheduler
