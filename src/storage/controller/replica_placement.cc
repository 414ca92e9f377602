// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/controller/replica_placement.h"

#include <algorithm>
#include <array>

#include "api/pod/claims.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/node_state.h"
#include "controllers/pods.h"
#include "controllers/skim.h"
#include "storage/controller/provisioning.h"
#include "storage/controller/volume_users.h"

namespace coracle::controllers {
namespace {

constexpr size_t kPlacementReasonBytesMax = 600;

std::string_view architecture_label(const api::Object& node) {
  return api::skim(node.text(), {"metadata", "labels", "kubernetes.io/arch"});
}

bool is_in_topology(json::Node term, json::Node labels) {
  for (const json::Node expression : term["matchLabelExpressions"]) {
    bool is_listed = false;
    for (const json::Node value : expression["values"])
      is_listed = is_listed || json::equal(value, labels[expression["key"].string()]);
    if (!is_listed) return false;
  }
  return true;
}

}  // namespace

ReplicaPlacement::ReplicaPlacement(const Now& now, std::string_view storage_class, int64_t bytes)
    : now_(now),
      bytes_(bytes),
      capacity_(now.state) {
  if (const api::ObjectRef object = now.state.get(api::kStorageClass, {}, storage_class))
    topologies_ = object->parse(class_tree_)["allowedTopologies"];
}

void ReplicaPlacement::consider_pod_of(const api::Object& claim) {
  const auto consider = [&](const api::ObjectRef& object) {
    const Parsed pod = parse(object);
    if (!has_ended(pod.node) && std::ranges::count(api::claims_of(pod.node), claim.name()) > 0)
      pod_ = object;
    return !pod_;
  };
  for (const api::Relation use : {api::Relation::kClaimUser, api::Relation::kWaitingClaimUser}) {
    if (!pod_)
      api::for_each_related(now_.state, api::related(use, {claim.ns(), claim.name()}), consider);
  }
  if (!pod_) return;
  for (const std::string& name : api::claims_of(parse(pod_).node)) {
    const api::ObjectRef other = now_.state.get(api::kPersistentVolumeClaim, claim.ns(), name);
    api::ObjectRef volume = bound_volume(now_.state, claim.ns(), name);
    if (other && !volume)  // It may just have been provisioned.
      volume = now_.state.get(api::kPersistentVolume, {}, provisioned_volume_name(*other));
    const auto record = volume ? api::replication_of(*volume) : std::nullopt;
    if (!record) continue;
    for (const api::Replica& replica : record->replicas)
      ++pod_replicas_[replica.node];
  }
}

Result<> ReplicaPlacement::check(const api::Object& node) const {
  const auto refuse = [&node](std::string_view why) {
    return fail(Code::kConflict, join({node.name(), ": ", why}));
  };
  if (const std::string obstacle = capacity_.obstacle(node, bytes_); !obstacle.empty())
    return refuse(obstacle);
  if (!is_node_ready(now_, node.name())) return refuse("it is not ready");
  json::Tree tree;
  const json::Node root = node.parse(tree);
  for (const json::Node term : topologies_) {
    if (is_in_topology(term, root["metadata"]["labels"])) return {};
  }
  return topologies_.size() == 0 ? Result<>() : refuse("it is not in allowedTopologies");
}

// A Pod fails over only to a node that suits it and has all its claims. The files of many
// databases depend on the architecture.
Result<std::string> ReplicaPlacement::choose(std::string_view peer) const {
  json::Tree pod_tree;
  const json::Node spec = pod_ ? pod_->parse(pod_tree)["spec"] : json::Node();
  const api::ObjectRef peer_node = now_.state.get(api::kNode, {}, peer);
  std::string best;
  std::array<int64_t, 4> best_rank{};
  std::string reasons;
  api::for_each(now_.state, api::kNode, {}, [&](const api::ObjectRef& node) {
    if (node->name() == peer) return;
    if (const Result<> suits = check(*node); !suits) {
      if (reasons.size() < kPlacementReasonBytesMax) reasons += "; " + suits.error().message;
      return;
    }
    const auto replicas = pod_replicas_.find(std::string(node->name()));
    const std::array<int64_t, 4> rank = {
        replicas == pod_replicas_.end() ? 0 : replicas->second,
        could_run_on(spec, parse(node).node),
        peer_node && architecture_label(*node) == architecture_label(*peer_node),
        capacity_.room_of(*node)};
    if (!best.empty() && rank <= best_rank) return;
    best = node->name();
    best_rank = rank;
  });
  if (best.empty()) return fail(Code::kConflict, "a replicated claim needs two nodes" + reasons);
  return best;
}

bool concerns_replicas(const News& change) {
  return change.type != api::ChangeType::kModified ||
         !has_same_labels(*change.before, *change.after) ||
         api::replication_obstacle(*change.before) != api::replication_obstacle(*change.after) ||
         api::skim_value(change.before->text(), {"spec", "taints"}) !=
             api::skim_value(change.after->text(), {"spec", "taints"}) ||
         Census::read_before(change).ready != Census::read_after(change).ready;
}

}  // namespace coracle::controllers
