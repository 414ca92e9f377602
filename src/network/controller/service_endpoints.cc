// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/controller/service_endpoints.h"

#include <algorithm>
#include <map>
#include <optional>

#include "api/skim.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "controllers/census.h"
#include "controllers/pods.h"
#include "controllers/read_ahead.h"
#include "controllers/skim.h"
#include "controllers/summary.h"

namespace coracle::controllers {

namespace {

using NamedPorts = std::map<std::pair<std::string_view, std::string_view>, int64_t>;

// By name and protocol, of the containers that stay (sidecars too).
NamedPorts named_ports(json::Node pod) {
  NamedPorts ports;
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::Node container : pod["spec"][list]) {
      const bool runs =
          list == std::string_view("containers") || container["restartPolicy"].string() == "Always";
      if (!runs) continue;
      for (const json::Node port : container["ports"]) {
        ports.try_emplace({port["name"].string(), port["protocol"].string("TCP")},
                          port["containerPort"].integer());
      }
    }
  }
  return ports;
}

// A target port that is a number stands for itself. One that is a name may be missing in this Pod.
std::vector<OfferedPort> offered_ports(json::Node service, json::Node pod) {
  std::vector<OfferedPort> ports;
  std::optional<NamedPorts> named;
  for (const json::Node port : service["spec"]["ports"]) {
    const json::Node target = port["targetPort"];
    const std::string_view protocol = port["protocol"].string("TCP");
    int64_t number = target.integer() > 0 ? target.integer() : port["port"].integer();
    if (!target.string().empty()) {
      if (!named) named = named_ports(pod);
      const auto found = named->find({target.string(), protocol});
      number = found == named->end() ? 0 : found->second;
    }
    if (number < 1) continue;
    ports.push_back({std::string(port["name"].string()), std::string(protocol),
                     std::string(port["appProtocol"].string()), number});
  }
  return ports;
}

void wake_selecting(const api::Object& pod, const News& news, const api::State& state, Keys& keys) {
  json::Tree tree;
  if (!tree.parse(api::skim_value(pod.text(), {"metadata", "labels"}))) return;  // it has none
  const json::Node labels = tree.root();
  for (const api::ObjectRef& service : news.census.services_for(state, pod.ns(), labels)) {
    json::Tree service_tree;
    const json::Node node = service->parse(service_tree);
    if (selects_pods(node) &&
        api::LabelSelector::from_map(node["spec"]["selector"]).matches(labels))
      keys.insert({&api::kService, std::string(service->ns()), std::string(service->name())});
  }
}

}  // namespace

bool selects_pods(json::Node service) {
  return service["spec"]["selector"].size() > 0 &&
         service["spec"]["type"].string() != "ExternalName";
}

void read_service_pods(const Now& now, const api::Key& key, ReadAhead& pods) {
  const api::ObjectRef object = now.state.get(api::kService, key.ns, key.name);
  if (!object) return;
  const Parsed service = parse(object);
  if (!selects_pods(service.node)) return;
  const auto selector = api::LabelSelector::from_map(service.node["spec"]["selector"]);
  const auto lacks_address = [](const api::Object& pod) {
    return api::skim(pod.text(), {"status", "podIP"}).empty();
  };
  read_selected_pods(now, key.ns, selector, pods, {lacks_address, {}});
}

std::vector<ServicePod> service_pods(const Now& now,
                                     const Parsed& service,
                                     std::vector<api::Note>* notes) {
  // Each Pod may end up in a slice of its own, which repeats the Service's ports and labels.
  constexpr size_t kPodsTimesPortsMax = 100'000;
  const size_t per_pod =
      service.node["spec"]["ports"].size() + service.node["metadata"]["labels"].size() / 16;
  const size_t limit = kPodsTimesPortsMax / std::max<size_t>(per_pod, 1);
  std::vector<ServicePod> pods;
  const auto selector = api::LabelSelector::from_map(service.node["spec"]["selector"]);
  for (Parsed& pod : take_selected_pods(now, service.ref->ns(), selector)) {
    if (has_ended(pod.node) || pod.node["status"]["podIP"].string().empty()) continue;
    if (pods.size() == limit) {
      if (notes != nullptr) {
        notes->push_back({service.ref, true, "TooManyEndpoints",
                          join({"Only ", std::to_string(limit),
                                " Pods are published: the limit for Pods times ports is ",
                                std::to_string(kPodsTimesPortsMax)})});
      }
      break;
    }
    std::vector<OfferedPort> ports = offered_ports(service.node, pod.node);
    pods.push_back({std::move(pod), std::move(ports)});
  }
  return pods;
}

std::vector<std::string_view> ip_families(json::Node service) {
  std::vector<std::string_view> families;
  for (const json::Node family : service["spec"]["ipFamilies"])
    families.push_back(family.string());
  if (!families.empty()) return families;
  // Written by somebody who knows of no families: as upstream, all that there may be.
  if (is_headless(service)) return {"IPv4", "IPv6"};
  return {ip_family(service["spec"]["clusterIP"].string())};
}

std::string_view pod_ip(json::Node pod, std::string_view family) {
  for (const json::Node each : pod["status"]["podIPs"]) {
    if (ip_family(each["ip"].string()) == family) return each["ip"].string();
  }
  const std::string_view only = pod["status"]["podIP"].string();
  return ip_family(only) == family ? only : std::string_view();
}

void identify_pod(json::Node endpoint, const Parsed& service, json::Node pod) {
  const json::Node spec = pod["spec"];
  if (!spec["hostname"].string().empty() && spec["subdomain"].string() == service.ref->name())
    endpoint.set("hostname", spec["hostname"]);
  if (!spec["nodeName"].string().empty()) endpoint.set("nodeName", spec["nodeName"]);
  const json::Node target = endpoint.object("targetRef");
  target.set("kind", "Pod");
  for (const std::string_view member : {"namespace", "name", "uid"})
    target.set(member, pod["metadata"][member].string());
}

bool is_headless(json::Node service) {
  const std::string_view address = service["spec"]["clusterIP"].string();
  return address.empty() || address == "None";
}

bool is_published(json::Node service, json::Node pod) {
  return service["spec"]["publishNotReadyAddresses"].boolean() ||
         (is_ready(pod) && !pod["metadata"]["deletionTimestamp"]);
}

void wake_services_of_pod(const News& change, const api::State& state, Keys& keys) {
  if (!change.concerns_counters()) return;
  if (change.before) wake_selecting(*change.before, change, state, keys);
  wake_selecting(*change.after, change, state, keys);
}

std::vector<Parsed> slices_of(const Now& now,
                              const api::Key& service,
                              const api::ObjectRef& owner,
                              std::string_view manager) {
  std::vector<Parsed> slices;
  const auto consider = [&](const api::ObjectRef& object) {
    json::Tree tree;
    const json::Node head = parse_head(*object, tree);
    const json::Node labels = head["metadata"]["labels"];
    const bool is_claimed = !controller_of(head) || (owner && is_controlled_by(head, owner->uid()));
    if (is_claimed && !object->deleting() && labels[kServiceName].string() == service.name &&
        labels[kSliceManagedBy].string() == manager)
      hold(now, parse(object), slices);
  };
  if (owner) {
    for_each_owned(now.state, api::kEndpointSlice, service.ns, owner->uid(),
                   [&](const api::ObjectRef& object) {
                     if (has_controller(*object)) consider(object);
                   });
  }
  json::Tree tree;
  tree.make_object().set(kServiceName, service.name);
  for_each_orphan(now.state, api::kEndpointSlice, service.ns,
                  api::LabelSelector::from_map(tree.root()), consider);
  return slices;
}

json::Node new_slice(json::Tree& tree,
                     const Now& now,
                     const api::Object& owner,
                     std::string_view family,
                     size_t index) {
  const json::Node slice = tree.make_object();
  slice.set("kind", "EndpointSlice");
  slice.set("apiVersion", "discovery.k8s.io/v1");
  const json::Node metadata = slice.object("metadata");
  metadata.set("name", free_name(now.state, api::kEndpointSlice, owner, index));
  metadata.set("generateName", join({owner.name(), "-"}));
  metadata.set("namespace", owner.ns());
  slice.set("addressType", family);
  return slice;
}

void claim_slice(json::Node slice, const Parsed& owner, std::string_view manager) {
  const json::Node metadata = slice["metadata"];
  if (!is_controlled_by(slice, owner.ref->uid())) {
    metadata.remove("ownerReferences");
    append_controller_reference(metadata.array("ownerReferences"), *owner.ref);
  }
  const json::Node labels = metadata.object("labels");
  labels.clear();
  for (const json::Node label : owner.node["metadata"]["labels"])
    labels.set(label.key(), label.string());
  labels.set(kServiceName, owner.ref->name());
  labels.set(kSliceManagedBy, manager);
}

}  // namespace coracle::controllers
