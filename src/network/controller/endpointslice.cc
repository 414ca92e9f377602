// SPDX-License-Identifier: GPL-2.0-or-later
// EndpointSlice: publishes where a Service's pods are (upstream pkg/controller/endpointslice).
#include <algorithm>
#include <map>

#include "base/bytes.h"
#include "base/search.h"
#include "base/sort.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/pods.h"
#include "network/controller/rows.h"
#include "network/controller/service_endpoints.h"
#include "network/controller/topology_hints.h"

namespace coracle::controllers {

namespace {

constexpr size_t kEndpointsPerSlice = 100;  // upstream --max-endpoints-per-slice
constexpr std::string_view kManager = "endpointslice-controller.k8s.io";

using Ports = std::vector<OfferedPort>;

// Groups pods and recognises slices whatever the order.
Ports sorted(Ports ports) {
  sort(ports);
  return ports;
}

// Empty: not known.
std::string_view zone_of(const Now& now, json::Node pod) {
  const auto node = now.census.nodes().find(pod["spec"]["nodeName"].string());
  return node == now.census.nodes().end() ? std::string_view() : node->second.zone_name();
}

struct Endpoint {
  const ServicePod* pod = nullptr;
  TopologyHint topology;
};

// Who should prefer the endpoint (upstream staging/endpointslice/trafficdist).
void write_hints(json::Node out, json::Node service, const TopologyHint& topology) {
  if (!out["conditions"]["ready"].boolean()) return;
  const std::string_view distribution = service["spec"]["trafficDistribution"].string();
  const bool by_topology = wants_topology_hints(service);
  if (!by_topology && distribution.empty()) return;
  if (!by_topology && distribution == "PreferSameNode" && out["nodeName"])
    out.object("hints").array("forNodes").append_object().set("name", out["nodeName"]);
  const std::string_view zone = by_topology ? topology.hint : topology.zone;
  if (!zone.empty()) out.object("hints").array("forZones").append_object().set("name", zone);
}

void write_endpoint(json::Node out, const Parsed& service, const Endpoint& endpoint) {
  const json::Node pod = endpoint.pod->pod.node;
  const json::Node conditions = out.object("conditions");
  conditions.set("ready", is_published(service.node, pod));
  conditions.set("serving", is_ready(pod));
  conditions.set("terminating", bool{pod["metadata"]["deletionTimestamp"]});
  identify_pod(out, service, pod);
  if (!endpoint.topology.zone.empty()) out.set("zone", endpoint.topology.zone);
  write_hints(out, service.node, endpoint.topology);
}

void write_ports(json::Node array, const Ports& ports) {
  for (const OfferedPort& port : ports) {
    const json::Node out = array.append_object();
    out.set("name", port.name);
    out.set("port", port.port);
    out.set("protocol", port.protocol);
    if (!port.app_protocol.empty()) out.set("appProtocol", port.app_protocol);
  }
}

Ports read_ports(json::Node slice) {
  Ports ports;
  for (const json::Node port : slice["ports"]) {
    ports.push_back({std::string(port["name"].string()),
                     std::string(port["protocol"].string("TCP")),
                     std::string(port["appProtocol"].string()), port["port"].integer()});
  }
  return ports;
}

// What there is of a Service.
struct Known {
  Parsed service;
  std::vector<ServicePod> pods;
  std::vector<Parsed> slices;
};

// The wanted endpoints of one slice, in order.
struct Wanted {
  const Parsed* slice = nullptr;  // null: a new one
  Ports ports;
  std::vector<Endpoint> endpoints;
};

bool is_of(const Parsed& slice, std::string_view family) {
  return slice.node["addressType"].string() == family;
}

std::map<Ports, std::vector<const ServicePod*>> pods_by_ports(const Known& known,
                                                              std::string_view family) {
  std::map<Ports, std::vector<const ServicePod*>> groups;
  for (const ServicePod& pod : known.pods) {
    if (!pod_ip(pod.pod.node, family).empty()) groups[sorted(pod.ports)].push_back(&pod);
  }
  return groups;
}

// Keeps endpoints in the slices they are in, fills gaps, and opens new slices only when all are
// full.
std::vector<Wanted> distribute(const Now& now, const Known& known, std::string_view family) {
  std::vector<Wanted> wanted;
  for (const auto& [key, members] : pods_by_ports(known, family)) {
    const Ports& ports = members.front()->ports;
    std::map<std::string_view, const ServicePod*> by_uid;
    for (const ServicePod* pod : members)
      by_uid[pod->pod.ref->uid()] = pod;
    const size_t first = wanted.size();
    for (const Parsed& slice : known.slices) {
      if (!is_of(slice, family) || sorted(read_ports(slice.node)) != key) continue;
      Wanted& kept = wanted.emplace_back(Wanted{&slice, ports, {}});
      for (const json::Node endpoint : slice.node["endpoints"]) {
        const auto found = by_uid.find(endpoint["targetRef"]["uid"].string());
        if (found == by_uid.end()) continue;
        const json::Node zone = endpoint["hints"]["forZones"].first();
        kept.endpoints.push_back(
            {found->second, {zone_of(now, found->second->pod.node), zone["name"].string()}});
        by_uid.erase(found);
      }
    }
    size_t at = first;
    for (const ServicePod* pod : members) {
      if (!by_uid.contains(pod->pod.ref->uid())) continue;
      while (at < wanted.size() && wanted[at].endpoints.size() >= kEndpointsPerSlice)
        ++at;
      if (at == wanted.size()) wanted.push_back(Wanted{nullptr, ports, {}});
      wanted[at].endpoints.push_back({pod, {zone_of(now, pod->pod.node), {}}});
    }
  }
  // No slice says nothing, an empty one says "nobody": one is needed, but not beside others.
  std::erase_if(wanted, [](const Wanted& one) { return one.endpoints.empty(); });
  if (wanted.empty()) wanted.emplace_back();
  return wanted;
}

// Where the Service wants them. What became of it is told.
void set_topology_hints(const Now& now,
                        const Parsed& service,
                        std::string_view family,
                        std::vector<Wanted>& wanted,
                        api::Plan& plan) {
  std::vector<TopologyHint*> ready;
  for (Wanted& one : wanted) {
    for (Endpoint& endpoint : one.endpoints) {
      if (is_published(service.node, endpoint.pod->pod.node)) ready.push_back(&endpoint.topology);
    }
  }
  const std::string problem = spread_hints(now.census, ready);
  for (TopologyHint* each : ready) {
    if (!problem.empty()) each->hint = {};
  }
  plan.notes.push_back(
      {service.ref,
       !problem.empty(),
       problem.empty() ? "TopologyAwareHintsEnabled" : "TopologyAwareHintsDisabled",
       join({problem.empty() ? "Topology Aware Hints has been enabled" : problem,
             ", addressType: ", family}),
       {}});
}

void write_slice(json::Node slice, const Parsed& service, const Wanted& wanted) {
  claim_slice(slice, service, kManager);
  const json::Node labels = slice["metadata"]["labels"];
  labels.remove(kHeadlessLabel);
  if (is_headless(service.node)) labels.set(kHeadlessLabel, "");
  const json::Node endpoints = slice.array("endpoints");
  endpoints.clear();
  for (const Endpoint& endpoint : wanted.endpoints) {
    const json::Node out = endpoints.append_object();
    const std::string_view family = slice["addressType"].string();
    out.array("addresses").append(pod_ip(endpoint.pod->pod.node, family));
    write_endpoint(out, service, endpoint);
  }
  const json::Node ports = slice.array("ports");
  ports.clear();
  write_ports(ports, wanted.ports);
}

void plan_family(const Now& now, const Known& known, std::string_view family, api::Plan& plan) {
  std::vector<Wanted> wanted = distribute(now, known, family);
  if (wants_topology_hints(known.service.node))
    set_topology_hints(now, known.service, family, wanted, plan);
  std::vector<const Parsed*> spare;
  for (const Parsed& slice : known.slices) {
    const bool used =
        std::ranges::any_of(wanted, [&](const Wanted& one) { return one.slice == &slice; });
    if (is_of(slice, family) && !used) spare.push_back(&slice);
  }
  for (Wanted& one : wanted) {
    // A slice that would go takes the place of one that would come.
    if (one.slice == nullptr && !spare.empty()) {
      one.slice = spare.back();
      spare.pop_back();
    }
    if (one.slice == nullptr) {
      json::Tree tree;
      const json::Node slice = new_slice(tree, now, *known.service.ref, family, plan.calls.size());
      write_slice(slice, known.service, one);
      plan.calls.push_back(create_call(api::kEndpointSlice, slice));
      continue;
    }
    const Parsed next = parse(one.slice->ref);
    write_slice(next.node, known.service, one);
    if (!json::equal(next.node, one.slice->node)) plan.calls.push_back(update_call(next));
  }
  for (const Parsed* slice : spare)
    plan.calls.push_back(delete_call(*slice->ref));
}

// What every plan would tell of hints by topology is told once.
void tell_news(const Now& now, const Known& known, const api::Key& key, api::Plan& plan) {
  const bool had_hints = std::ranges::any_of(known.slices, [](const Parsed& slice) {
    return contains(slice.ref->text(), "\"forZones\":");
  });
  if (plan.notes.empty() && !had_hints) return;
  std::string news;
  for (const api::Note& note : plan.notes)
    news += note.message;
  std::string& told = now.memories->of(key).hints;
  if (news == told)
    plan.notes.clear();
  else if (news.empty())
    plan.notes.push_back({known.service.ref,
                          true,
                          "TopologyAwareHintsDisabled",
                          "Topology Aware Hints has been disabled",
                          {}});
  told = std::move(news);
}

Result<api::Plan> plan_endpoint_slices(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kService, key.ns, key.name);
  if (!object || object->deleting())
    return plan;  // the garbage collector follows the owner reference
  Known known{parse(object), {}, {}};
  if (!selects_pods(known.service.node)) return plan;
  known.pods = service_pods(now, known.service);
  known.slices = slices_of(now, key, object, kManager);
  plan.refused =
      api::Note{object, true, "FailedToUpdateEndpointSlices",
                join({"Error updating Endpoint Slices for Service ", key.ns, "/", key.name, ": "})};
  const std::vector<std::string_view> families = ip_families(known.service.node);
  for (const std::string_view family : families)
    plan_family(now, known, family, plan);
  tell_news(now, known, key, plan);
  for (const Parsed& slice : known.slices) {
    const auto is_its = [&](std::string_view family) { return is_of(slice, family); };
    if (std::ranges::none_of(families, is_its)) plan.calls.push_back(delete_call(*slice.ref));
  }
  return plan;
}

void wake_service_of_slice(const News& change, const api::State&, Keys& keys) {
  json::Tree tree;
  const json::Node labels = change.after->parse(tree)["metadata"]["labels"];
  const std::string_view service = labels[kServiceName].string();
  if (!service.empty())
    keys.insert({&api::kService, std::string(change.after->ns()), std::string(service)});
}

// Hints by topology follow the CPUs of the zones.
void wake_for_node(const News& change, const api::State& state, Keys& keys) {
  const auto face = [](const Census::Node& node) {
    return std::make_tuple(node.ready && !node.reserved, node.cpu_millis, node.zone);
  };
  if (face(Census::read_before(change)) == face(Census::read_after(change))) return;
  api::for_each(state, api::kService, {}, [&](const api::ObjectRef& service) {
    if (contains(service->text(), "\"service.kubernetes.io/topology-"))
      keys.insert({&api::kService, std::string(service->ns()), std::string(service->name())});
  });
}

constexpr Watch kWatches[] = {
    {&api::kService, wake_itself},
    {&api::kPod, wake_services_of_pod},
    {&api::kEndpointSlice, wake_service_of_slice},
    {&api::kNode, wake_for_node},
};

}  // namespace

const Controller kEndpointSliceController{"endpoint-slice-controller", kWatches,
                                          plan_endpoint_slices, nullptr, read_service_pods};

}  // namespace coracle::controllers
