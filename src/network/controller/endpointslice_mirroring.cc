// SPDX-License-Identifier: GPL-2.0-or-later
// EndpointSlice mirroring: Endpoints made by hand, for a Service without a selector, are published
// as slices, which is all that proxies read (upstream pkg/controller/endpointslicemirroring).
#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/pods.h"
#include "network/controller/rows.h"
#include "network/controller/service_endpoints.h"

namespace coracle::controllers {

namespace {

constexpr size_t kAddressesMax = 1000;  // upstream --mirroring-max-endpoints-per-subset
constexpr std::string_view kManager = "endpointslicemirroring-controller.k8s.io";
constexpr std::string_view kSkip = "endpointslice.kubernetes.io/skip-mirror";
constexpr std::string_view kLeader = "control-plane.alpha.kubernetes.io/leader";
constexpr std::string_view kApplied = "kubectl.kubernetes.io/last-applied-configuration";

bool wants_mirror(const api::ObjectRef& endpoints, const api::ObjectRef& service) {
  if (!endpoints || endpoints->deleting() || !service) return false;
  json::Tree tree;
  const json::Node metadata = endpoints->parse(tree)["metadata"];
  if (metadata["labels"][kSkip].string() == "true" || metadata["annotations"][kLeader])
    return false;
  json::Tree service_tree;
  const json::Node spec = service->parse(service_tree)["spec"];
  return spec["selector"].size() == 0 && spec["type"].string() != "ExternalName";
}

void write_address(json::Node out, json::Node address, bool ready) {
  out.array("addresses").append(address["ip"].string());
  out.object("conditions").set("ready", ready);
  for (const char* name : {"hostname", "nodeName"}) {
    if (!address[name].string().empty()) out.set(name, address[name].string());
  }
  if (address["targetRef"]) out.set("targetRef", address["targetRef"]);
}

void write_ports(json::Node slice, json::Node from) {
  const json::Node ports = slice.array("ports");
  ports.clear();
  for (const json::Node port : from) {
    const json::Node out = ports.append_object();
    out.set("name", port["name"].string());
    out.set("port", port["port"].integer());
    out.set("protocol", port["protocol"].string("TCP"));
    if (!port["appProtocol"].string().empty()) out.set("appProtocol", port["appProtocol"].string());
  }
}

// What one slice shows.
struct Side {
  json::Node ports;
  std::string_view family;
  std::vector<std::pair<json::Node, bool>> addresses;  // ready?
};

void write_mirror(json::Node slice, const Parsed& endpoints, const Side& side) {
  claim_slice(slice, endpoints, kManager);
  const json::Node metadata = slice["metadata"];
  metadata.remove("annotations");
  for (const json::Node annotation : endpoints.node["metadata"]["annotations"]) {
    if (annotation.key() != kApplied)
      metadata.object("annotations").set(annotation.key(), annotation.string());
  }
  slice.array("endpoints").clear();
  for (const auto& [address, ready] : side.addresses)
    write_address(slice["endpoints"].append_object(), address, ready);
  write_ports(slice, side.ports);
}

// A slice for each family of those who offer the same ports, in whichever subsets they stand.
// It stops at the first one beyond `limit`.
std::vector<Side> sides_of(json::Node endpoints, size_t limit) {
  std::vector<Side> sides;
  for (const json::Node subset : endpoints["subsets"]) {
    std::map<std::string_view, size_t> by_family;
    for (const char* list : {"addresses", "notReadyAddresses"}) {
      for (const json::Node address : subset[list]) {
        const std::string_view family = ip_family(address["ip"].string());
        const auto [known, is_new] = by_family.try_emplace(family, 0);
        size_t& at = known->second;
        while (is_new && at < sides.size() &&
               (sides[at].family != family || !json::equal(sides[at].ports, subset["ports"])))
          ++at;
        if (at == sides.size()) sides.push_back({subset["ports"], family, {}});
        if (sides.size() > limit) return sides;
        if (sides[at].addresses.size() < kAddressesMax)
          sides[at].addresses.emplace_back(address, list == std::string_view("addresses"));
      }
    }
  }
  return sides;
}

// Each slice repeats the labels and annotations of the Endpoints.
std::vector<Side> mirrored_sides(const Parsed& endpoints, api::Plan& plan) {
  constexpr size_t kSlicesMax = 100;
  constexpr size_t kRepeatedBytesMax = size_t{128} * 1024;
  const json::Node metadata = endpoints.node["metadata"];
  size_t repeated = 1;
  for (const char* map : {"labels", "annotations"}) {
    for (const json::Node entry : metadata[map])
      repeated += entry.key() == kApplied ? 0 : entry.key().size() + entry.string().size();
  }
  const size_t limit = std::clamp<size_t>(kRepeatedBytesMax / repeated, 2, kSlicesMax);
  std::vector<Side> sides = sides_of(endpoints.node, limit);
  if (sides.size() <= limit) return sides;
  sides.pop_back();
  plan.notes.push_back({endpoints.ref, true, "TooManySubsetsToMirror",
                        join({"Some subsets are not mirrored: the limit is ", std::to_string(limit),
                              " EndpointSlices"})});
  return sides;
}

// In order; slices that stand already are written again where they differ.
Result<api::Plan> plan_mirrors(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kEndpoints, key.ns, key.name);
  std::vector<Parsed> slices = slices_of(now, key, object, kManager);
  const api::ObjectRef service = now.state.get(api::kService, key.ns, key.name);
  const bool is_unreadable = (!object && !now.state.lacks(api::kEndpoints, key.ns, key.name)) ||
                             (!service && !now.state.lacks(api::kService, key.ns, key.name));
  if (is_unreadable) return plan;
  if (wants_mirror(object, service)) {
    const Parsed endpoints = parse(object);
    for (const Side& side : mirrored_sides(endpoints, plan)) {
      const auto slice = std::ranges::find_if(slices, [&](const Parsed& each) {
        return each.node["addressType"].string() == side.family;
      });
      if (slice == slices.end()) {
        json::Tree tree;
        const json::Node made =
            new_slice(tree, now, *endpoints.ref, side.family, plan.calls.size());
        write_mirror(made, endpoints, side);
        plan.calls.push_back(create_call(api::kEndpointSlice, made));
        continue;
      }
      const Parsed next = parse(slice->ref);
      write_mirror(next.node, endpoints, side);
      if (!json::equal(next.node, slice->node)) plan.calls.push_back(update_call(next));
      slices.erase(slice);
    }
  }
  for (const Parsed& slice : slices)
    plan.calls.push_back(delete_call(*slice.ref));
  return plan;
}

void wake_endpoints_of_same_name(const News& change, const api::State& state, Keys& keys) {
  const std::string_view ns = change.after->ns();
  const std::string_view name = change.after->name();
  if (state.get(api::kEndpoints, ns, name))
    keys.insert({&api::kEndpoints, std::string(ns), std::string(name)});
}

void wake_endpoints_of_mirror(const News& change, const api::State&, Keys& keys) {
  json::Tree tree;
  const json::Node labels = change.after->parse(tree)["metadata"]["labels"];
  if (labels[kSliceManagedBy].string() != kManager) return;
  keys.insert({&api::kEndpoints, std::string(change.after->ns()),
               std::string(labels[kServiceName].string())});
}

constexpr Watch kWatches[] = {
    {&api::kEndpoints, wake_itself},
    {&api::kService, wake_endpoints_of_same_name},
    {&api::kEndpointSlice, wake_endpoints_of_mirror},
};

}  // namespace

const Controller kEndpointSliceMirroringController{"endpoint-slice-mirroring-controller", kWatches,
                                                   plan_mirrors, nullptr};

}  // namespace coracle::controllers
