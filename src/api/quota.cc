// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/quota.h"

#include <algorithm>

#include "api/device/kinds.h"
#include "api/kinds/core/pod_template.h"
#include "api/pod/allocated.h"
#include "api/pod/pod_amounts.h"
#include "api/pod/pod_phase.h"
#include "api/quantity.h"
#include "base/bytes.h"
#include "base/search.h"

namespace coracle::api {
namespace {

constexpr int64_t kOne = 1000;
constexpr std::string_view kHugePages = "hugepages-";
constexpr std::string_view kClassDevices = ".deviceclass.resource.k8s.io/devices";
constexpr std::string_view kClassRequests = "requests.deviceclass.resource.kubernetes.io/";

void charge(QuotaUsage& usage, std::string_view name, int64_t amount) {
  int64_t& sum = usage[std::string(name)];
  sum = capped_sum(sum, amount);
}

// Of every resource that the spec names.
QuotaUsage amounts_of(json::Node spec, std::string_view which) {
  QuotaUsage total;
  const auto name_all = [&](json::Node amounts) {
    for (const json::Node entry : amounts)
      total[std::string(entry.key())] = 0;
  };
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::Node container : spec[list])
      name_all(container["resources"][which]);
  }
  name_all(spec["resources"][which]);
  name_all(spec["overhead"]);
  for (auto& [name, amount] : total)
    amount = pod_amount(spec, which, name, quantity_millis);
  return total;
}

void add_pod(json::Node pod, QuotaUsage& usage) {
  if (has_ended(pod)) return;
  charge(usage, "pods", kOne);
  json::Tree tree;
  const json::Node spec = as_allocated(pod, Deferred::kCounts, tree)["spec"];
  for (const auto& [name, amount] : amounts_of(spec, "requests")) {
    charge(usage, join({"requests.", name}), amount);
    if (name == "cpu" || name == "memory" || name == "ephemeral-storage" ||
        name.starts_with(kHugePages) || contains(name, "/"))
      charge(usage, name, amount);
  }
  for (const auto& [name, amount] : amounts_of(spec, "limits"))
    charge(usage, join({"limits.", name}), amount);
}

void add_service(json::Node service, QuotaUsage& usage) {
  const std::string_view type = service["spec"]["type"].string();
  charge(usage, "services", kOne);
  if (type == "LoadBalancer") charge(usage, "services.loadbalancers", kOne);
  const bool allocates = service["spec"]["allocateLoadBalancerNodePorts"].boolean(true);
  if (type != "NodePort" && type != "LoadBalancer") return;
  for (const json::Node port : service["spec"]["ports"]) {
    if (type == "NodePort" || allocates || port["nodePort"].integer() > 0)
      charge(usage, "services.nodeports", kOne);
  }
}

// A request for all devices counts as the most that a claim can get.
void add_device_claim(json::Node claim, QuotaUsage& usage) {
  constexpr int64_t kDevicesMax = 32;
  for (const json::Node request : claim["spec"]["devices"]["requests"]) {
    const json::Node exactly = request["exactly"];
    const std::string_view name = exactly["deviceClassName"].string();
    const int64_t count = exactly["allocationMode"].string() == "All"
                              ? kDevicesMax
                              : std::clamp<int64_t>(exactly["count"].integer(1), 0, INT32_MAX);
    charge(usage, join({name, kClassDevices}), count * kOne);
    charge(usage, join({kClassRequests, name}), count * kOne);
  }
}

void add_claim(json::Node claim, QuotaUsage& usage) {
  const int64_t storage =
      quantity_millis(claim["spec"]["resources"]["requests"]["storage"].string()).value_or(0);
  charge(usage, "persistentvolumeclaims", kOne);
  charge(usage, "requests.storage", storage);
  const std::string_view storage_class = claim["spec"]["storageClassName"].string();
  if (storage_class.empty()) return;
  const std::string prefix = join({storage_class, ".storageclass.storage.k8s.io/"});
  charge(usage, prefix + "persistentvolumeclaims", kOne);
  charge(usage, prefix + "requests.storage", storage);
}

bool asks_for_nothing(json::Node spec) {
  return quality_of_service(spec) == "BestEffort";
}

bool looks_beyond_its_namespace(json::Node spec) {
  for (const char* kind : {"podAffinity", "podAntiAffinity"}) {
    const json::Node affinity = spec["affinity"][kind];
    for (const json::Node term : affinity["requiredDuringSchedulingIgnoredDuringExecution"]) {
      if (term["namespaces"].size() > 0 || term["namespaceSelector"]) return true;
    }
    for (const json::Node wish : affinity["preferredDuringSchedulingIgnoredDuringExecution"]) {
      const json::Node term = wish["podAffinityTerm"];
      if (term["namespaces"].size() > 0 || term["namespaceSelector"]) return true;
    }
  }
  return false;
}

bool in_scope(json::Node spec, std::string_view scope) {
  if (scope == "Terminating") return bool{spec["activeDeadlineSeconds"]};
  if (scope == "NotTerminating") return !spec["activeDeadlineSeconds"];
  if (scope == "BestEffort") return asks_for_nothing(spec);
  if (scope == "NotBestEffort") return !asks_for_nothing(spec);
  if (scope == "CrossNamespacePodAffinity") return looks_beyond_its_namespace(spec);
  return !spec["priorityClassName"].string().empty();
}

// `name` is that of a class of priority or of attributes, and empty for none.
bool class_matches(std::string_view name, std::string_view op, json::Node values) {
  if (op == "Exists" || op == "DoesNotExist") return name.empty() == (op == "DoesNotExist");
  bool listed = false;
  for (const json::Node value : values)
    listed = listed || (value.string() == name && !name.empty());
  return op == "In" ? listed : !listed;
}

// While its volume is modified, a claim counts for the class that it has and the ones it asks for.
bool claim_matches(json::Node claim, std::string_view op, json::Node values) {
  const json::Node status = claim["status"];
  bool has_class = false;
  for (const json::Node name :
       {claim["spec"]["volumeAttributesClassName"], status["currentVolumeAttributesClassName"],
        status["modifyVolumeStatus"]["targetVolumeAttributesClassName"]}) {
    if (name.string().empty()) continue;
    if (class_matches(name.string(), op, values)) return true;
    has_class = true;
  }
  return !has_class && class_matches({}, op, values);
}

// Each scope is about one kind.
bool covers(json::Node object,
            const Kind& kind,
            std::string_view scope,
            std::string_view op = "Exists",
            json::Node values = {}) {
  if (scope == "VolumeAttributesClass")
    return &kind == &kPersistentVolumeClaim && claim_matches(object, op, values);
  if (&kind != &kPod) return false;
  const json::Node spec = object["spec"];
  if (op == "Exists" || op == "DoesNotExist") return in_scope(spec, scope) == (op == "Exists");
  return class_matches(spec["priorityClassName"].string(), op, values);
}

}  // namespace

void add_quota_usage(const Kind& kind, json::Node object, QuotaUsage& usage) {
  const std::string_view plural = kind.plural;
  charge(usage, join({"count/", group_resource(kind)}), kOne);
  if (&kind == &kPod) return add_pod(object, usage);
  if (&kind == &kService) return add_service(object, usage);
  if (&kind == &kPersistentVolumeClaim) return add_claim(object, usage);
  if (&kind == &kResourceClaimKind) return add_device_claim(object, usage);
  if (kind.group.empty() && (plural == "secrets" || plural == "configmaps" ||
                             plural == "replicationcontrollers" || plural == "resourcequotas"))
    charge(usage, plural, kOne);
}

bool quota_reads_content(const Kind& kind) {
  return &kind == &kPod || &kind == &kService || &kind == &kPersistentVolumeClaim ||
         &kind == &kResourceClaimKind;
}

bool quota_counts(json::Node hard, const Kind& kind) {
  const std::string count = join({"count/", group_resource(kind)});
  for (const json::Node name : hard) {
    if (name.key() == count) return true;
    if (name.key().starts_with("count/")) continue;
    if (&kind == &kResourceClaimKind &&
        (name.key().ends_with(kClassDevices) || name.key().starts_with(kClassRequests)))
      return true;
    if (&kind == &kPod || name.key().find(kind.plural) != std::string_view::npos ||
        (&kind == &kPersistentVolumeClaim && name.key().find("storage") != std::string_view::npos))
      return true;
  }
  return false;
}

bool quota_covers(json::Node quota, const Kind& kind, json::Node object) {
  const json::Node spec = quota["spec"];
  const json::Node terms = spec["scopeSelector"]["matchExpressions"];
  if (spec["scopes"].size() + terms.size() == 0) return true;
  for (const json::Node scope : spec["scopes"]) {
    if (!covers(object, kind, scope.string())) return false;
  }
  for (const json::Node term : terms) {
    if (!covers(object, kind, term["scopeName"].string(), term["operator"].string(),
                term["values"]))
      return false;
  }
  return true;
}

std::optional<Wall> quota_lets_go(json::Node pod) {
  const json::Node metadata = pod["metadata"];
  const auto due = parse_rfc3339(metadata["deletionTimestamp"].string());
  if (!due) return due;
  return *due + seconds(metadata["deletionGracePeriodSeconds"].integer());
}

std::string quota_quantity(std::string_view name, int64_t thousandths) {
  const bool cpu = name == "cpu" || name.ends_with(".cpu");
  if (cpu || thousandths % kOne != 0) return millis_quantity(thousandths);
  if (!name.ends_with("memory") && !name.ends_with("storage") && !contains(name, kHugePages))
    return std::to_string(thousandths / kOne);
  // Upstream keeps the form that people wrote, which is nearly always the shorter one.
  return std::ranges::min(bytes_quantity(thousandths / kOne), millis_quantity(thousandths), {},
                          &std::string::size);
}

}  // namespace coracle::api
