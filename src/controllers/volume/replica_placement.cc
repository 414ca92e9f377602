// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/volume/replica_placement.h"

#include "api/network/agent_link.h"
#include "api/quantity.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "controllers/census.h"
#include "controllers/node_state.h"
#include "controllers/skim.h"

namespace coracle::controllers {
namespace {

constexpr size_t kPlacementReasonBytesMax = 600;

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
      bytes_(bytes) {
  if (const api::ObjectRef object = now.state.get(api::kStorageClass, {}, storage_class))
    topologies_ = object->parse(class_tree_)["allowedTopologies"];
  api::for_each(now.state, api::kPersistentVolume, {}, [this](const api::ObjectRef& volume) {
    const std::optional<api::ReplicationRecord> record = api::replication_of(*volume);
    if (!record) return;
    indexes_.insert(record->index);
    for (const api::Replica& replica : record->replicas) {
      int64_t& sum = replica_bytes_[replica.node];
      sum = api::capped_sum(sum, record->file_system_bytes);
    }
  });
}

std::optional<int64_t> ReplicaPlacement::free_index() const {
  for (int64_t index = 0; index < api::kReplicatedVolumesMax; ++index) {
    if (!indexes_.contains(index)) return index;
  }
  return std::nullopt;
}

int64_t ReplicaPlacement::room_of(const api::Object& node) const {
  const auto taken = replica_bytes_.find(std::string(node.name()));
  return api::quantity_value(api::skim(node.text(), {"status", "allocatable", "ephemeral-storage"}))
             .value_or(0) -
         (taken == replica_bytes_.end() ? 0 : taken->second);
}

Result<> ReplicaPlacement::check(const api::Object& node) const {
  const auto refuse = [&node](std::string_view why) {
    return fail(Code::kConflict, join({node.name(), ": ", why}));
  };
  if (const std::string obstacle = api::replication_obstacle(node); !obstacle.empty())
    return refuse(obstacle);
  if (!is_node_ready(now_, node.name())) return refuse("it is not ready");
  if (room_of(node) < bytes_) return refuse("its data disk is too small");
  json::Tree tree;
  const json::Node root = node.parse(tree);
  if (api::is_behind_nat(root)) return refuse("it is behind NAT");
  for (const json::Node term : topologies_) {
    if (is_in_topology(term, root["metadata"]["labels"])) return {};
  }
  return topologies_.size() == 0 ? Result<>() : refuse("it is not in allowedTopologies");
}

// Most Pods could not fail over to a node with taints, so it is the last choice.
Result<std::string> ReplicaPlacement::choose(std::string_view except) const {
  std::string best;
  std::pair<bool, int64_t> best_rank;
  std::string reasons;
  api::for_each(now_.state, api::kNode, {}, [&](const api::ObjectRef& node) {
    if (node->name() == except) return;
    if (const Result<> suits = check(*node); !suits) {
      if (reasons.size() < kPlacementReasonBytesMax) reasons += "; " + suits.error().message;
      return;
    }
    const std::pair rank(api::skim_value(node->text(), {"spec", "taints"}).empty(), room_of(*node));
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
