// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/convergence.h"

#include <set>
#include <string_view>

#include "api/pod/claims.h"
#include "api/pod/pod_phase.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "base/search.h"
#include "tests/sim/convergence_rules.h"

namespace coracle::sim {
namespace {

using Cluster = AtRest;

}  // namespace

std::string_view condition(json::Node object, std::string_view type) {
  for (const json::Node each : object["status"]["conditions"]) {
    if (each["type"].string() == type) return each["status"].string();
  }
  return {};
}

bool is_owned_by(json::Node object, std::string_view uid) {
  for (const json::Node owner : object["metadata"]["ownerReferences"]) {
    if (owner["uid"].string() == uid && owner["controller"].boolean()) return true;
  }
  return false;
}

// The counters of a status that is what the spec wants; 0 is left out.
std::string wrong_count(json::Node object, std::string_view counter, int64_t wanted) {
  const int64_t is = object["status"][counter].integer();
  if (is == wanted) return {};
  return join({"status.", counter, " is ", std::to_string(is), ", not ", std::to_string(wanted)});
}

Flock flock_of(const AtRest& cluster, const api::Object& owner) {
  Flock flock;
  api::for_each(cluster.state, api::kPod, owner.ns(), [&](const api::ObjectRef& object) {
    if (!contains(object->text(), owner.uid())) return;
    json::Tree tree;
    const json::Node pod = object->parse(tree);
    if (!is_owned_by(pod, owner.uid()) || api::has_ended(pod)) return;
    ++flock.pods;
    flock.waiting += pod["spec"]["nodeName"] ? 0 : 1;
  });
  return flock;
}

namespace {

// Held by a pod that may go on for ever.
bool is_in_use(const Cluster& cluster, const api::Object& claim) {
  bool used = false;
  api::for_each(cluster.state, api::kPod, claim.ns(), [&](const api::ObjectRef& pod) {
    json::Tree tree;
    for (const std::string& name : api::claims_of(pod->parse(tree)))
      used = used || name == claim.name();
  });
  return used;
}

bool owner_is_there(const Cluster& cluster, const api::Object& object, json::Node owner) {
  const api::Kind* kind =
      api::find_kind_by_name(owner["apiVersion"].string(), owner["kind"].string());
  if (kind == nullptr) return false;
  const api::ObjectRef found = cluster.state.get(
      *kind, kind->namespaced ? object.ns() : std::string_view(), owner["name"].string());
  return found && found->uid() == owner["uid"].string();
}

std::string what_is_left_of(const Cluster& cluster, const api::Object& object) {
  if (object.deleting()) {
    // A claim that a pod holds.
    const bool used = &object.kind() == &api::kPersistentVolumeClaim && is_in_use(cluster, object);
    return used ? "" : "still terminating";
  }
  if (!contains(object.text(), "\"ownerReferences\"")) return {};
  json::Tree tree;
  for (const json::Node owner : object.parse(tree)["metadata"]["ownerReferences"]) {
    if (!owner_is_there(cluster, object, owner)) return "its owner is gone";
  }
  return {};
}

// Of all kinds there may be thousands of objects, most of them Events: only those are parsed that
// have owners.
std::string nothing_is_left_over(const Cluster& cluster) {
  std::set<std::string, std::less<>> namespaces;
  api::for_each(cluster.state, api::kNamespace, {},
                [&](const api::ObjectRef& object) { namespaces.emplace(object->name()); });
  std::string wrong;
  const auto look_at = [&](const api::ObjectRef& object) {
    if (!wrong.empty()) return;
    wrong = what_is_left_of(cluster, *object);
    if (object->kind().namespaced && !namespaces.contains(object->ns()))
      wrong = "its namespace is gone";
    if (!wrong.empty()) wrong = join({object->key(), ": ", wrong});
  };
  for (const api::Kind* kind : api::all_kinds())
    api::for_each(cluster.state, *kind, {}, look_at);
  return wrong;
}

std::string namespaces_are_furnished(const Cluster& cluster) {
  return first_wrong(cluster, api::kNamespace, [&](const api::Object& object, json::Node) {
    if (!cluster.state.get(api::kServiceAccount, object.name(), "default"))
      return std::string("no ServiceAccount default");
    if (!cluster.state.get(api::kConfigMap, object.name(), "kube-root-ca.crt"))
      return std::string("no ConfigMap kube-root-ca.crt");
    return std::string();
  });
}

// What the sets of a Deployment want together. One that was paused in the middle of a rollout
// stands still with both sets, above or below what it wants itself.
int64_t wanted_by_sets(const Cluster& cluster, const api::Object& deployment, int64_t& waiting) {
  int64_t replicas = 0;
  api::for_each(cluster.state, api::kReplicaSet, deployment.ns(), [&](const api::ObjectRef& set) {
    json::Tree tree;
    const json::Node node = set->parse(tree);
    if (!is_owned_by(node, deployment.uid())) return;
    replicas += node["spec"]["replicas"].integer();
    waiting += flock_of(cluster, *set).waiting;
  });
  return replicas;
}

std::string deployments_are_as_specified(const Cluster& cluster) {
  return first_wrong(cluster, api::kDeployment, [&](const api::Object& object, json::Node node) {
    if (node["status"]["observedGeneration"].integer() != node["metadata"]["generation"].integer())
      return std::string("status.observedGeneration is old");
    int64_t waiting = 0;
    const int64_t of_sets = wanted_by_sets(cluster, object, waiting);
    if (waiting > 0) return std::string();  // a roll-out waits for them
    const bool paused = node["spec"]["paused"].boolean();
    const int64_t wanted = paused ? of_sets : node["spec"]["replicas"].integer();
    std::string wrong;
    if (of_sets != wanted) wrong = join({"its sets want ", std::to_string(of_sets)});
    for (const char* counter : {"replicas", "readyReplicas", "availableReplicas"}) {
      if (wrong.empty()) wrong = wrong_count(node, counter, wanted);
    }
    if (paused || !wrong.empty()) return wrong;
    wrong = wrong_count(node, "updatedReplicas", wanted);
    if (wrong.empty()) wrong = wrong_count(node, "unavailableReplicas", 0);
    if (wrong.empty() && condition(node, "Available") != "True") wrong = "not Available";
    return wrong;
  });
}

template <const api::Kind& kSets>
std::string sets_have_their_pods(const Cluster& cluster) {
  return first_wrong(cluster, kSets, [&](const api::Object& object, json::Node node) {
    const int64_t wanted = node["spec"]["replicas"].integer();
    if (node["status"]["observedGeneration"].integer() != node["metadata"]["generation"].integer())
      return std::string("status.observedGeneration is old");
    const auto [pods, waiting] = flock_of(cluster, object);
    if (pods != wanted) {
      return join({std::to_string(pods), " pods instead of ", std::to_string(wanted)});
    }
    std::string wrong;
    wrong = wrong_count(node, "replicas", wanted);
    const int64_t running = wanted - waiting;
    for (const char* counter : {"readyReplicas", "availableReplicas"}) {
      if (wrong.empty()) wrong = wrong_count(node, counter, running);
    }
    return wrong;
  });
}

bool selects(json::Node selector, json::Node labels) {
  for (const json::Node each : selector) {
    if (labels[each.key()].string() != each.string()) return false;
  }
  return selector.size() > 0;
}

using Addresses = std::multiset<std::string>;

std::string text_of(const Addresses& addresses) {
  std::string text = "{";
  for (const std::string& address : addresses)
    text += join({text.size() > 1 ? " " : "", address});
  return text + "}";
}

// By managers whose names begin so.
Addresses sliced_for(const Cluster& cluster, const api::Object& service, std::string_view by = {}) {
  Addresses sliced;
  each_parsed(cluster.state, api::kEndpointSlice, service.ns(),
              [&](const api::Object&, json::Node slice) {
                const json::Node labels = slice["metadata"]["labels"];
                if (labels["kubernetes.io/service-name"].string() != service.name() ||
                    !labels["endpointslice.kubernetes.io/managed-by"].string().starts_with(by))
                  return;
                for (const json::Node endpoint : slice["endpoints"]) {
                  if (endpoint["conditions"]["ready"].boolean())
                    sliced.emplace(endpoint["addresses"].first().string());
                }
              });
  return sliced;
}

Addresses listed_for(const Cluster& cluster, const api::Object& service) {
  Addresses listed;
  const api::ObjectRef endpoints = cluster.state.get(api::kEndpoints, service.ns(), service.name());
  if (!endpoints) return listed;
  json::Tree tree;
  for (const json::Node subset : endpoints->parse(tree)["subsets"]) {
    for (const json::Node address : subset["addresses"])
      listed.emplace(address["ip"].string());
  }
  return listed;
}

std::string endpoints_by_hand_are_mirrored(const Cluster& cluster) {
  return first_wrong(cluster, api::kService, [&](const api::Object& service, json::Node node) {
    if (node["spec"]["selector"].size() > 0 || service.ns() == "default" ||
        service.ns() == "kube-system")
      return std::string();
    // What was sliced while it had a selector stays, as it does upstream.
    const Addresses sliced = sliced_for(cluster, service, "endpointslicemirroring");
    const Addresses listed = listed_for(cluster, service);
    return sliced == listed ? "" : join({text_of(listed), " are mirrored as ", text_of(sliced)});
  });
}

// Of each family that the Service has; Endpoints know the first one.
std::string endpoints_are_the_ready_pods(const Cluster& cluster) {
  return first_wrong(cluster, api::kService, [&](const api::Object& service, json::Node node) {
    if (node["spec"]["selector"].size() == 0) return std::string();
    Addresses wanted;
    Addresses wanted_first;
    api::for_each(cluster.state, api::kPod, service.ns(), [&](const api::ObjectRef& object) {
      json::Tree tree;
      const json::Node pod = object->parse(tree);
      const std::string_view phase = pod["status"]["phase"].string();
      const json::Node families = node["spec"]["ipFamilies"];
      if (phase == "Succeeded" || phase == "Failed" ||
          !selects(node["spec"]["selector"], pod["metadata"]["labels"]))
        return;
      for (const json::Node address : pod["status"]["podIPs"]) {
        const std::string_view ip = address["ip"].string();
        for (const json::Node family : families) {
          if (family.string() == ip_family(ip)) wanted.emplace(ip);
        }
        if (families.first().string() == ip_family(ip)) wanted_first.emplace(ip);
      }
    });
    if (!cluster.state.get(api::kEndpoints, service.ns(), service.name()))
      return std::string("no Endpoints");
    const Addresses sliced = sliced_for(cluster, service);
    const Addresses listed = listed_for(cluster, service);
    if (sliced != wanted)
      return join({"its ready pods ", text_of(wanted), " are sliced as ", text_of(sliced)});
    if (listed != wanted_first)
      return join({"its ready pods ", text_of(wanted_first), " are listed as ", text_of(listed)});
    return std::string();
  });
}

// All Services want port 80: one of them has it, at every node.
std::string one_load_balancer_has_the_port(const Cluster& cluster) {
  size_t wanting = 0;
  size_t having = 0;
  const std::string wrong =
      first_wrong(cluster, api::kService, [&](const api::Object&, json::Node service) {
        const bool wants = service["spec"]["type"].string() == "LoadBalancer";
        const size_t addresses = service["status"]["loadBalancer"]["ingress"].size();
        wanting += wants ? 1 : 0;
        if (addresses == 0) return "";
        ++having;
        return wants && addresses == kNodes * service["spec"]["ipFamilies"].size()
                   ? ""
                   : "not the addresses of the nodes";
      });
  if (!wrong.empty() || having == std::min<size_t>(wanting, 1)) return wrong;
  return join({std::to_string(having), " load balancers have port 80"});
}

constexpr RestRule kRules[] = {
    namespaces_are_furnished,
    deployments_are_as_specified,
    sets_have_their_pods<api::kReplicaSet>,
    sets_have_their_pods<api::kReplicationController>,
    endpoints_are_the_ready_pods,
    endpoints_by_hand_are_mirrored,
    one_load_balancer_has_the_port,
    nothing_is_left_over,
};

}  // namespace

std::string what_is_missing(const AtRest& cluster) {
  for (const auto rules :
       {node_rules(), std::span<const RestRule>(kRules), workload_rules(), policy_rules()}) {
    for (const RestRule rule : rules) {
      std::string wrong = rule(cluster);
      if (!wrong.empty()) return wrong;
    }
  }
  return {};
}

}  // namespace coracle::sim
