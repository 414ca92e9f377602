// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/filters.h"

#include <algorithm>

namespace coracle::scheduler {

namespace {

void refuse(Refused& refused, Reason reason, bool for_good = false) {
  refused.reasons.push_back(reason);
  refused.for_good = refused.for_good || for_good;
}

void node_unschedulable(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (!node.unschedulable) return;
  const Taint taint{"node.kubernetes.io/unschedulable", "", "NoSchedule"};
  if (!survey.needs().tolerates(taint)) refuse(refused, {"node(s) were unschedulable"}, true);
}

void node_name(const Survey& survey, const NodeOffer& node, Refused& refused) {
  const std::string& wanted = survey.needs().node_name;
  if (!wanted.empty() && wanted != node.name)
    refuse(refused, {"node(s) didn't match the requested node name"}, true);
}

// Which taint it was is told by `kubectl describe node`.
void taint_toleration(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (!node.taints.empty() && untolerated(survey.needs(), node) != nullptr)
    refuse(refused, {"node(s) had untolerated taint(s)"}, true);
}

void node_affinity(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (!suits(survey.needs(), node))
    refuse(refused, {"node(s) didn't match Pod's node affinity/selector"}, true);
}

void node_ports(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (api::conflict(survey.needs().ports, node.ports))
    refuse(refused, {"node(s) didn't have free ports for the requested pod ports"});
}

// No Pod is preempted for its address.
void static_addresses(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (survey.addresses() != nullptr &&
      survey.addresses()->are_held_for(*survey.board().node(node.name)))
    refuse(refused,
           {survey.addresses()->lacks_definition()
                ? "node(s) lack a network of the Pod"
                : "node(s) are on a network where another Pod has the static address"},
           true);
}

int64_t extended_of(const Amounts& amounts, std::string_view name) {
  const auto at =
      std::lower_bound(amounts.extended.begin(), amounts.extended.end(), name,
                       [](const auto& entry, std::string_view key) { return entry.first < key; });
  return at != amounts.extended.end() && at->first == name ? at->second : 0;
}

void node_resources_fit(const Survey& survey, const NodeOffer& node, Refused& refused) {
  const Amounts& wanted = survey.needs().requests;
  if (node.pods + 1 > node.pods_max) refuse(refused, {"Too many pods"});
  bool never = false;
  const auto lacks = [&never](int64_t amount, int64_t total, int64_t used) {
    if (amount <= 0 || amount <= total - used) return false;
    never = never || amount > total;
    return true;
  };
  if (lacks(wanted.cpu, node.allocatable.cpu, node.used.cpu)) refuse(refused, {"Insufficient cpu"});
  if (lacks(wanted.memory, node.allocatable.memory, node.used.memory))
    refuse(refused, {"Insufficient memory"});
  if (lacks(wanted.storage, node.allocatable.storage, node.used.storage))
    refuse(refused, {"Insufficient ephemeral-storage"});
  for (const auto& [name, amount] : wanted.extended) {
    if (lacks(amount, extended_of(node.allocatable, name), extended_of(node.used, name)))
      refuse(refused, {"Insufficient ", name});
  }
  // More than the node has at all (upstream insufficientResource.Unresolvable).
  refused.for_good = refused.for_good || never;
}

void volume_restrictions(const Survey& survey, const NodeOffer&, Refused& refused) {
  if (survey.volumes() != nullptr && survey.volumes()->is_taken())
    refuse(refused,
           {"node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod "
            "access mode"});
}

void node_volume_limits(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (survey.volumes() != nullptr && survey.volumes()->limits().are_exceeded(node))
    refuse(refused, {"node(s) exceed max volume count"});
}

void volume_binding(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (survey.volumes() == nullptr) return;
  if (const char* why = survey.volumes()->unbindable(node)) refuse(refused, {why}, true);
}

void volume_zone(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (survey.volumes() == nullptr) return;
  if (const char* why = survey.volumes()->out_of_zone(node)) refuse(refused, {why}, true);
}

void pod_topology_spread(const Survey& survey, const NodeOffer& node, Refused& refused) {
  const Survey::Spreading spreading = survey.spreading(node);
  if (spreading == Survey::Spreading::kNoLabel)
    refuse(refused,
           {"node(s) didn't match pod topology spread constraints (missing required label)"}, true);
  if (spreading == Survey::Spreading::kTooMany)
    refuse(refused, {"node(s) didn't match pod topology spread constraints"});
}

void inter_pod_affinity(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (!survey.is_near(node))
    refuse(refused, {"node(s) didn't match pod affinity rules"}, true);
  else if (!survey.is_far(node))
    refuse(refused, {"node(s) didn't match pod anti-affinity rules"});
  else if (survey.disturbs_others(node))
    refuse(refused, {"node(s) didn't satisfy existing pods anti-affinity rules"});
}

// Of an extended resource whose devices claims can have too.
void shared_devices(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (!survey.board().devices().has_slices()) return;
  for (const auto& [name, amount] : survey.needs().requests.extended) {
    if (amount <= 0) continue;
    const std::string_view why = lacks_devices(survey.board(), node, name, amount);
    if (!why.empty()) refuse(refused, {why, name}, why != kInsufficient);
  }
}

void dynamic_resources(const Survey& survey, const NodeOffer& node, Refused& refused) {
  if (survey.devices() == nullptr) return;
  PodDevices::Allocations made;
  const std::string_view why = survey.devices()->allocate(node, made);
  if (!why.empty()) refuse(refused, {why}, true);
}

constexpr uint32_t kNeighbours = kNodeAdded | kNodeLabels | kPodGone | kPodPlaced | kPodRelabelled;

constexpr Filter kFilters[] = {
    {"NodeUnschedulable", node_unschedulable, kNodeAdded | kNodeTaints},
    {"NodeName", node_name, kNodeAdded},
    {"TaintToleration", taint_toleration, kNodeAdded | kNodeTaints},
    {"NodeAffinity", node_affinity, kNodeAdded | kNodeLabels},
    {"NodePorts", node_ports, kNodeAdded | kPodGone},
    {"StaticAddresses", static_addresses,
     kNodeAdded | kNodeGone | kNodeTaints | kPodGone | kPodEnding | kOther},
    {"NodeResourcesFit", node_resources_fit, kNodeAdded | kNodeRoom | kPodGone},
    {"VolumeRestrictions", volume_restrictions, kPodGone | kVolumes},
    {"NodeVolumeLimits", node_volume_limits, kNodeAdded | kPodGone | kVolumes},
    {"VolumeBinding", volume_binding, kNodeAdded | kNodeLabels | kVolumes},
    {"VolumeZone", volume_zone, kNodeAdded | kNodeLabels | kVolumes},
    {"PodTopologySpread", pod_topology_spread, kNeighbours | kNodeTaints | kNodeGone | kPodEnding},
    {"InterPodAffinity", inter_pod_affinity, kNeighbours | kOther},
    {"SharedDevices", shared_devices, kNodeAdded | kPodGone | kDevices},
    {"DynamicResources", dynamic_resources,
     kNodeAdded | kNodeLabels | kPodGone | kPodEnding | kDevices},
};

}  // namespace

std::span<const Filter> filters() {
  return kFilters;
}

bool is_refused(const Survey& survey, const NodeOffer& node, Refused& refused) {
  refused.reasons.clear();
  refused.for_good = false;
  for (const Filter& filter : kFilters) {
    filter.check(survey, node, refused);
    if (refused.reasons.empty()) continue;
    refused.helped_by |= filter.helped_by;
    return true;
  }
  return false;
}

}  // namespace coracle::scheduler
