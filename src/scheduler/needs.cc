// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/needs.h"

#include <algorithm>
#include <set>

#include "api/pod/claims.h"
#include "api/pod/image_name.h"
#include "api/pod/list_limits.h"
#include "api/pod/pod_amounts.h"
#include "api/quantity.h"
#include "base/bytes.h"
#include "base/sort.h"

namespace coracle::scheduler {

namespace {

// What an asking-for-nothing container counts in scores (upstream util.DefaultMilliCPURequest,
// DefaultMemoryRequest).
constexpr int64_t kDefaultCpu = 100;
constexpr int64_t kDefaultMemory = 200 * 1024 * 1024;
// 256 TiB: more than a node has. What the board adds it must be able to take away again, so each
// amount is capped, not their sum.
constexpr int64_t kAmountMax = int64_t{1} << 48;

int64_t& extended(Amounts& amounts, const std::string& name) {
  const auto at =
      std::lower_bound(amounts.extended.begin(), amounts.extended.end(), name,
                       [](const auto& entry, const std::string& key) { return entry.first < key; });
  if (at != amounts.extended.end() && at->first == name) return at->second;
  return amounts.extended.insert(at, {name, 0})->second;
}

Amounts scored_requests(json::Node container) {
  Amounts amounts = read_amounts(container["resources"]["requests"]);
  if (!container["resources"]["requests"]["cpu"]) amounts.cpu = kDefaultCpu;
  if (!container["resources"]["requests"]["memory"]) amounts.memory = kDefaultMemory;
  return amounts;
}

template <class Read>
Amounts pod_amounts(json::Node spec, Read read) {
  Amounts total = api::peak_of_containers(spec, read);
  const json::Node requests = spec["resources"]["requests"];
  const Amounts of_pod = read_amounts(requests);
  if (requests["cpu"]) total.cpu = of_pod.cpu;
  if (requests["memory"]) total.memory = of_pod.memory;
  total.raise_to(of_pod);  // huge pages
  total.add(read_amounts(spec["overhead"]));
  return total;
}

std::vector<NodeTerm::Requirement> read_requirements(json::Node list) {
  std::vector<NodeTerm::Requirement> requirements;
  for (const json::Node item : list) {
    NodeTerm::Requirement requirement{
        std::string(item["key"].string()), std::string(item["operator"].string()), {}};
    for (const json::Node value : item["values"])
      requirement.values.emplace_back(value.string());
    requirements.push_back(std::move(requirement));
  }
  return requirements;
}

bool requirement_matches(const NodeTerm::Requirement& requirement, const std::string* value) {
  const auto listed = [&] {
    return value != nullptr &&
           std::ranges::find(requirement.values, *value) != requirement.values.end();
  };
  if (requirement.op == "In") return listed();
  if (requirement.op == "NotIn") return !listed();
  if (requirement.op == "Exists") return value != nullptr;
  if (requirement.op == "DoesNotExist") return value == nullptr;
  if (value == nullptr || requirement.values.size() != 1) return false;
  const auto have = parse_signed(*value);
  const auto bound = parse_signed(requirement.values[0]);
  if (!have || !bound) return false;
  return requirement.op == "Gt" ? *have > *bound : requirement.op == "Lt" && *have < *bound;
}

void read_pod_affinity(json::Node pod, PodNeeds& needs) {
  constexpr const char* kRequired = "requiredDuringSchedulingIgnoredDuringExecution";
  constexpr const char* kPreferred = "preferredDuringSchedulingIgnoredDuringExecution";
  const json::Node near = pod["spec"]["affinity"]["podAffinity"];
  const json::Node far = pod["spec"]["affinity"]["podAntiAffinity"];
  needs.near = read_pod_terms(near[kRequired], pod);
  needs.far = read_pod_terms(far[kRequired], pod);
  needs.liked = read_pod_terms(near[kPreferred], pod);
  needs.disliked = read_pod_terms(far[kPreferred], pod);
}

void read_affinity(json::Node affinity, PodNeeds& needs) {
  const json::Node node = affinity["nodeAffinity"];
  const json::Node required = node["requiredDuringSchedulingIgnoredDuringExecution"];
  needs.has_required_terms = bool{required};
  for (const json::Node term : required["nodeSelectorTerms"])
    needs.required.push_back(read_term(term, 0));
  for (const json::Node term : node["preferredDuringSchedulingIgnoredDuringExecution"]) {
    needs.preferred.push_back(read_term(term["preference"], term["weight"].integer()));
  }
}

}  // namespace

void Amounts::add(const Amounts& other) {
  cpu += other.cpu;
  memory += other.memory;
  storage += other.storage;
  for (const auto& [name, value] : other.extended)
    coracle::scheduler::extended(*this, name) += value;
}

void Amounts::subtract(const Amounts& other) {
  cpu -= other.cpu;
  memory -= other.memory;
  storage -= other.storage;
  for (const auto& [name, value] : other.extended)
    coracle::scheduler::extended(*this, name) -= value;
}

void Amounts::raise_to(const Amounts& other) {
  cpu = std::max(cpu, other.cpu);
  memory = std::max(memory, other.memory);
  storage = std::max(storage, other.storage);
  for (const auto& [name, value] : other.extended) {
    int64_t& mine = coracle::scheduler::extended(*this, name);
    mine = std::max(mine, value);
  }
}

Amounts read_amounts(json::Node resource_list) {
  Amounts amounts;
  for (const json::Node entry : resource_list) {
    const std::string_view name = entry.key();
    const auto unit = name == "cpu" ? api::quantity_millis : api::quantity_value;
    const int64_t amount = std::min(unit(entry.string()).value_or(0), kAmountMax);
    if (name == "cpu")
      amounts.cpu = amount;
    else if (name == "memory")
      amounts.memory = amount;
    else if (name == "ephemeral-storage")
      amounts.storage = amount;
    else if (name != "pods")
      amounts.extended.emplace_back(name, amount);
  }
  sort(amounts.extended);
  return amounts;
}

bool Toleration::tolerates(const Taint& taint) const {
  if (!effect.empty() && effect != taint.effect) return false;
  if (!key.empty() && key != taint.key) return false;
  if (op == "Exists") return true;
  return !key.empty() && value == taint.value;
}

PodNeeds read_requests_only(json::Node pod, std::string problem) {
  const json::Node spec = pod["spec"];
  PodNeeds needs;
  needs.priority = spec["priority"].integer();
  needs.problem = std::move(problem);
  needs.requests.cpu =
      std::min(kAmountMax, api::pod_amount(spec, "requests", "cpu", api::quantity_millis));
  needs.requests.memory =
      std::min(kAmountMax, api::pod_amount(spec, "requests", "memory", api::quantity_value));
  needs.scored = needs.requests;
  constexpr size_t kPortsMax = 32;  // The node refuses a Pod that collides with one of the others.
  constexpr size_t kAddressBytesMax = 64;
  for (api::HostPort& port : api::host_ports(spec)) {
    if (needs.ports.size() == kPortsMax) break;
    if (port.address.size() <= kAddressBytesMax) needs.ports.push_back(std::move(port));
  }
  const json::Node far = api::required_anti_affinity(spec);
  needs.far =
      api::is_large_anti_affinity(far) ? read_widest_terms(far, pod) : read_pod_terms(far, pod);
  return needs;
}

PodNeeds read_needs(json::Node pod) {
  const json::Node spec = pod["spec"];
  if (const auto excess = api::find_list_excess(spec))
    return read_requests_only(pod, excess->message());
  PodNeeds needs;
  needs.priority = spec["priority"].integer();
  needs.requests = pod_amounts(
      spec, [](json::Node container) { return read_amounts(container["resources"]["requests"]); });
  needs.scored = pod_amounts(spec, scored_requests);
  needs.ports = api::host_ports(spec);
  for (const json::Node item : spec["tolerations"]) {
    needs.tolerations.push_back(
        {std::string(item["key"].string()), std::string(item["operator"].string("Equal")),
         std::string(item["value"].string()), std::string(item["effect"].string())});
  }
  for (const json::Node label : spec["nodeSelector"])
    needs.node_selector.emplace_back(label.key(), label.string());
  read_affinity(spec["affinity"], needs);
  read_pod_affinity(pod, needs);
  needs.spreads = read_spreads(pod);
  for (const char* list : {"initContainers", "containers"}) {
    for (const json::Node container : spec[list]) {
      const std::string_view image = container["image"].string();
      Result<std::string> reported = api::normal_image_name(image);  // as nodes do
      needs.images.push_back(reported ? std::move(*reported) : std::string(image));
    }
  }
  std::set<std::string> claims;  // Several volumes may name one claim, which is bound once.
  for (const json::Node volume : spec["volumes"]) {
    std::string claim = api::claim_of(volume, pod["metadata"]["name"].string());
    if (!claim.empty() && claims.insert(claim).second)
      needs.claims.push_back({std::move(claim), bool{volume["ephemeral"]}});
  }
  needs.node_name = std::string(spec["nodeName"].string());
  needs.preempts = spec["preemptionPolicy"].string() != "Never";
  return needs;
}

bool PodNeeds::tolerates(const Taint& taint) const {
  return std::ranges::any_of(tolerations,
                             [&](const Toleration& each) { return each.tolerates(taint); });
}

const std::string* NodeOffer::label(std::string_view key) const {
  for (const auto& [label_key, value] : labels) {
    if (label_key == key) return &value;
  }
  return nullptr;
}

NodeOffer read_offer(json::Node node) {
  constexpr size_t kImageNamesMax = 4096;  // A kubelet reports 250.
  NodeOffer offer;
  offer.name = std::string(node["metadata"]["name"].string());
  const json::Node allocatable = node["status"]["allocatable"];
  offer.allocatable = read_amounts(allocatable);
  offer.pods_max = api::quantity_value(allocatable["pods"].string()).value_or(0);
  for (const json::Node taint : node["spec"]["taints"]) {
    offer.taints.push_back({std::string(taint["key"].string()),
                            std::string(taint["value"].string()),
                            std::string(taint["effect"].string())});
  }
  for (const json::Node label : node["metadata"]["labels"])
    offer.labels.emplace_back(label.key(), label.string());
  offer.unschedulable = node["spec"]["unschedulable"].boolean();
  for (const json::Node image : node["status"]["images"]) {
    // Nodes list the digest of a pulled image first, as the kubelet does.
    const bool is_pulled = image["names"].first().string().find('@') != std::string_view::npos;
    for (const json::Node name : image["names"]) {
      if (offer.images.size() == kImageNamesMax) break;
      offer.images.emplace_back(name.string(), image["sizeBytes"].integer());
      if (!is_pulled) offer.loaded_images.emplace_back(name.string());
    }
  }
  sort(offer.images);
  return offer;
}

std::string_view NodeOffer::architecture() const {
  const std::string* known = label("kubernetes.io/arch");
  return known == nullptr ? std::string_view() : *known;
}

int64_t NodeOffer::image_bytes(const std::string& image) const {
  const auto at = std::lower_bound(images.begin(), images.end(), image,
                                   [](const auto& a, const std::string& b) { return a.first < b; });
  return at != images.end() && at->first == image ? at->second : -1;
}

bool suits(const PodNeeds& pod, const NodeOffer& node) {
  for (const auto& [key, value] : pod.node_selector) {
    const std::string* have = node.label(key);
    if (have == nullptr || *have != value) return false;
  }
  return !pod.has_required_terms || std::ranges::any_of(pod.required, [&](const NodeTerm& term) {
    return term_matches(term, node);
  });
}

const Taint* untolerated(const PodNeeds& pod, const NodeOffer& node) {
  for (const Taint& taint : node.taints) {
    if (taint.effect != "PreferNoSchedule" && !pod.tolerates(taint)) return &taint;
  }
  return nullptr;
}

NodeTerm read_term(json::Node term, int64_t weight) {
  return {read_requirements(term["matchExpressions"]), read_requirements(term["matchFields"]),
          weight};
}

bool term_matches(const NodeTerm& term, const NodeOffer& node) {
  if (term.labels.empty() && term.fields.empty()) return false;  // an empty term matches nothing
  for (const NodeTerm::Requirement& requirement : term.labels) {
    if (!requirement_matches(requirement, node.label(requirement.key))) return false;
  }
  for (const NodeTerm::Requirement& requirement : term.fields) {
    if (requirement.key != "metadata.name" || !requirement_matches(requirement, &node.name))
      return false;
  }
  return true;
}

}  // namespace coracle::scheduler
