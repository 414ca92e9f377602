// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/network/service_endpoints.h"

#include "api/skim.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "controllers/census.h"
#include "controllers/pods.h"
#include "controllers/skim.h"

namespace coracle::controllers {

namespace {

// 0: the container has no such port.
int64_t named_port(json::Node container, std::string_view name, std::string_view protocol) {
  for (const json::Node port : container["ports"]) {
    if (port["name"].string() == name && port["protocol"].string("TCP") == protocol)
      return port["containerPort"].integer();
  }
  return 0;
}

// A number stands for itself; a name is looked up among the ports of the containers that stay
// (sidecars too). -1: this pod does not offer it.
int64_t target_port(json::Node service_port, json::Node pod) {
  const json::Node target = service_port["targetPort"];
  if (target.is_number() && target.integer() > 0) return target.integer();
  if (!target.is_string() || target.string().empty()) return service_port["port"].integer(-1);
  const std::string_view protocol = service_port["protocol"].string("TCP");
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::Node container : pod["spec"][list]) {
      const bool runs =
          list == std::string_view("containers") || container["restartPolicy"].string() == "Always";
      if (!runs) continue;
      if (const int64_t number = named_port(container, target.string(), protocol)) return number;
    }
  }
  return -1;
}

std::vector<OfferedPort> offered_ports(json::Node service, json::Node pod) {
  std::vector<OfferedPort> ports;
  for (const json::Node port : service["spec"]["ports"]) {
    const int64_t number = target_port(port, pod);
    if (number < 1) continue;
    ports.push_back({std::string(port["name"].string()),
                     std::string(port["protocol"].string("TCP")),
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

std::vector<ServicePod> service_pods(const Now& now, const Parsed& service) {
  std::vector<ServicePod> pods;
  const auto selector = api::LabelSelector::from_map(service.node["spec"]["selector"]);
  for (Parsed& pod : now.census.pods_with(now.state, service.ref->ns(), selector)) {
    if (has_ended(pod.node) || pod.node["status"]["podIP"].string().empty()) continue;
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
  if (owner) slices = controlled_by(now.state, api::kEndpointSlice, service.ns, owner->uid());
  for (const api::ObjectRef& lost : now.census.orphans(now.state, api::kEndpointSlice, service.ns))
    slices.push_back(parse(lost));
  std::erase_if(slices, [&](const Parsed& slice) {
    const json::Node labels = slice.node["metadata"]["labels"];
    return labels[kServiceName].string() != service.name ||
           labels[kSliceManagedBy].string() != manager || slice.ref->deleting();
  });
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
