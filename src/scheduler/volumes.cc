// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/volumes.h"

#include <algorithm>

#include "api/pod/claims.h"
#include "api/relations.h"
#include "base/bytes.h"
#include "storage/api/csi.h"

namespace coracle::scheduler {

namespace {

constexpr std::string_view kZoneLabels[] = {
    "topology.kubernetes.io/zone", "topology.kubernetes.io/region",
    "failure-domain.beta.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/region"};
constexpr const char* kNothingToBind = "node(s) didn't find available persistent volumes to bind";

// Placed pods that use the claim.
bool has_user(const Board& board, std::string_view ns, const std::string& claim) {
  for (const Shape* shape : board.shapes_in(ns)) {
    if (shape->counts.empty()) continue;
    for (const ClaimNeed& need : shape->needs.claims) {
      if (need.name == claim) return true;
    }
  }
  return false;
}

// "a__b": a volume may lie in several zones.
bool is_among(const std::string* value, std::string_view values) {
  if (value == nullptr) return false;
  while (!values.empty()) {
    const size_t end = std::min(values.find("__"), values.size());
    if (values.substr(0, end) == *value) return true;
    values.remove_prefix(std::min(end + 2, values.size()));
  }
  return false;
}

NodeTerm read_topology(json::Node term) {
  NodeTerm out;
  for (const json::Node each : term["matchLabelExpressions"]) {
    NodeTerm::Requirement requirement{std::string(each["key"].string()), "In", {}};
    for (const json::Node value : each["values"])
      requirement.values.emplace_back(value.string());
    out.labels.push_back(std::move(requirement));
  }
  return out;
}

bool any_matches(const std::vector<NodeTerm>& terms, const NodeOffer& node) {
  return std::ranges::any_of(terms, [&](const NodeTerm& term) { return term_matches(term, node); });
}

api::Call patch(const api::Object& object, json::Node body) {
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = api::key_of(object);
  call.body = json::write(body);
  call.expected_version = object.version();
  call.expected_uid = std::string(object.uid());
  return call;
}

api::Call reserve(const api::Object& volume, const api::Object& claim) {
  json::Tree tree;
  const json::Node body = tree.make_object();
  body.object("metadata").object("annotations").set(api::kBoundByController, "yes");
  const json::Node reference = body.object("spec").object("claimRef");
  reference.set("kind", "PersistentVolumeClaim");
  reference.set("apiVersion", "v1");
  reference.set("namespace", claim.ns());
  reference.set("name", claim.name());
  reference.set("uid", claim.uid());
  return patch(volume, body);
}

api::Call select(const api::Object& claim, const std::string& node) {
  json::Tree tree;
  const json::Node body = tree.make_object();
  body.object("metadata").object("annotations").set(api::kSelectedNode, std::string_view(node));
  return patch(claim, body);
}

}  // namespace

PodVolumes::PodVolumes(const Board& board, const Shape& pod)
    : limits_(board, pod),
      claims_(pod.needs.claims.size()) {
  if (board.state() == nullptr) return;
  for (const ClaimNeed& need : pod.needs.claims) {
    read_claim(*board.state(), pod.ns, need);
    if (!problem_.empty()) return;
    const api::ObjectRef object =
        board.state()->get(api::kPersistentVolumeClaim, pod.ns, need.name);
    json::Tree tree;
    if (object && api::has_access_mode(object->parse(tree)["spec"], "ReadWriteOncePod"))
      taken_ = taken_ || has_user(board, pod.ns, need.name);
  }
}

void PodVolumes::read_claim(const api::State& state, std::string_view ns, const ClaimNeed& need) {
  const api::ObjectRef object = state.get(api::kPersistentVolumeClaim, ns, need.name);
  if (!object) {
    problem_ = need.is_made ? join({"waiting for ephemeral volume controller to create the "
                                    "persistentvolumeclaim \"",
                                    need.name, "\""})
                            : join({"persistentvolumeclaim \"", need.name, "\" not found"});
    return;
  }
  if (object->deleting()) {
    problem_ = join({"persistentvolumeclaim \"", need.name, "\" is being deleted"});
    return;
  }
  json::Tree tree;
  const json::Node claim = object->parse(tree);
  if (claim["status"]["phase"].string() == "Lost") {
    problem_ =
        join({"persistentvolumeclaim \"", need.name, "\" bound to non-existent persistentvolume \"",
              claim["spec"]["volumeName"].string(), "\""});
  } else if (api::is_bound(claim)) {
    read_bound(state, claim);
  } else if (claim["spec"]["volumeName"].string().empty() &&
             api::waits_for_consumer(state, claim)) {
    read_waiting(state, object, claim);
  } else {
    problem_ = "pod has unbound immediate PersistentVolumeClaims";
  }
}

void PodVolumes::read_bound(const api::State& state, json::Node claim) {
  const api::ObjectRef object =
      state.get(api::kPersistentVolume, {}, claim["spec"]["volumeName"].string());
  if (!object) {
    missing_ = true;
    return;
  }
  json::Tree tree;
  const json::Node volume = object->parse(tree);
  if (const json::Node lock = volume["metadata"]["annotations"][api::kVolumeLocked])
    problem_ = join({"persistentvolume \"", object->name(), "\" is locked: ", lock.string()});
  if (auto record = api::replication_of(volume)) replicated_.push_back(std::move(*record));
  bound_.push_back(Volume::read(object, volume));
  for (const std::string_view key : kZoneLabels) {
    if (const json::Node value = volume["metadata"]["labels"][key])
      zones_.push_back({std::string(key), std::string(value.string())});
  }
}

void PodVolumes::read_waiting(const api::State& state,
                              const api::ObjectRef& object,
                              json::Node claim) {
  Waiting waiting;
  waiting.object = object;
  waiting.selected = std::string(claim["metadata"]["annotations"][api::kSelectedNode].string());
  read_class(state, claim, waiting);
  const auto consider = [&](const api::ObjectRef& each) {
    json::Tree tree;
    const json::Node volume = each->parse(tree);
    if (api::is_reserved_for(volume, claim) && api::mismatch(volume, claim).empty())
      waiting.reserved.push_back(Volume::read(each, volume));
  };
  api::for_each_related(
      state, api::related(api::Relation::kVolumeOfClaim, {object->ns(), object->name()}), consider);
  if (waiting.reserved.empty()) waiting.free.emplace(state, object, claims_);
  waiting_.push_back(std::move(waiting));
}

void PodVolumes::read_class(const api::State& state, json::Node claim, Waiting& waiting) {
  const api::ObjectRef object = state.get(api::kStorageClass, {}, api::storage_class_of(claim));
  if (!object) return;
  json::Tree tree;
  const json::Node made_by = object->parse(tree);
  waiting.makes = made_by["provisioner"].string() != "kubernetes.io/no-provisioner";
  waiting.provisioning = provisioning_nodes(state, claim, made_by["provisioner"].string());
  for (const json::Node term : made_by["allowedTopologies"])
    waiting.topologies.push_back(read_topology(term));
}

bool PodVolumes::match(const NodeOffer& node, std::vector<const Volume*>& chosen) const {
  for (const Waiting& waiting : waiting_) {
    if (!waiting.selected.empty()) {
      if (waiting.selected != node.name) return false;
      chosen.push_back(nullptr);
      continue;
    }
    const Volume* found = waiting.free ? waiting.free->find(node, chosen)
                                       : smallest_volume(waiting.reserved, node, chosen);
    const bool may_be_made = waiting.makes && waiting.reserved.empty() &&
                             (waiting.topologies.empty() || any_matches(waiting.topologies, node));
    if (found == nullptr && !may_be_made) return false;
    chosen.push_back(found);
  }
  return true;
}

const char* PodVolumes::unbindable(const NodeOffer& node) const {
  if (missing_) return "node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)";
  for (const Volume& volume : bound_) {
    if (!volume.is_reachable_from(node))
      return "node(s) didn't match PersistentVolume's node affinity";
  }
  for (const api::ReplicationRecord& record : replicated_) {
    if (!record.is_current_on(node.name)) return "node(s) had no current replica of a volume";
    if (!record.primary.empty() && record.primary != node.name)
      return "node(s) had a replica of a volume that is in use on another node";
  }
  std::vector<const Volume*> chosen;
  if (!match(node, chosen)) return kNothingToBind;
  for (size_t i = 0; i < waiting_.size(); ++i) {
    const ProvisioningNodes& nodes = waiting_[i].provisioning;
    if (chosen[i] == nullptr && waiting_[i].selected.empty() && nodes.refusal != nullptr &&
        !nodes.names.contains(node.name))
      return nodes.refusal;
  }
  return nullptr;
}

void PodVolumes::assume_released_by(std::string_view node) {
  for (api::ReplicationRecord& record : replicated_) {
    if (record.primary == node) record.primary.clear();
  }
}

const char* PodVolumes::out_of_zone(const NodeOffer& node) const {
  for (const Zone& zone : zones_) {
    if (!is_among(node.label(zone.key), zone.values)) return "node(s) had no available volume zone";
  }
  return nullptr;
}

std::vector<api::Call> PodVolumes::calls(const NodeOffer& node) const {
  std::vector<api::Call> calls;
  std::vector<const Volume*> chosen;
  if (!match(node, chosen)) return calls;
  for (size_t i = 0; i < waiting_.size(); ++i) {
    const Waiting& waiting = waiting_[i];
    if (!waiting.selected.empty() || !waiting.reserved.empty()) continue;
    if (chosen[i] != nullptr)
      calls.push_back(reserve(*chosen[i]->object, *waiting.object));
    else
      calls.push_back(select(*waiting.object, node.name));
  }
  return calls;
}

bool PodVolumes::is_withdrawn(std::string_view node) const {
  return !problem_.empty() || std::ranges::any_of(waiting_, [&](const Waiting& waiting) {
    return waiting.reserved.empty() && waiting.selected != node;
  });
}

}  // namespace coracle::scheduler
