// SPDX-License-Identifier: GPL-2.0-or-later
// The control plane's part of a replicated volume: which node may write, a new replica for one
// whose Node is deleted, the Secret of the pair, growth, deletion, and the condition of the claim.
// Only the nodes change which replicas are current (src/storage/node/replication/README.md).
#include <algorithm>

#include "api/pod/claims.h"
#include "api/pod/volume_transfer.h"
#include "api/quantity.h"
#include "base/bytes.h"
#include "controllers/node_state.h"
#include "controllers/pods.h"
#include "storage/controller/provisioning.h"
#include "storage/controller/replica_placement.h"
#include "storage/controller/rows.h"
#include "storage/controller/volume_users.h"

namespace coracle::controllers {
namespace {

class ReplicatedVolume {
 public:
  ReplicatedVolume(const Now& now,
                   const api::ObjectRef& volume,
                   const api::ReplicationRecord& record,
                   api::Plan& plan)
      : now_(now),
        volume_(parse(volume)),
        stored_(record),
        record_(record),
        plan_(plan) {}

  void plan() {
    if (!plan_deletion()) {
      replace_replicas();
      choose_primary();
    }
    if (record_ != stored_) plan_.calls.push_back(api::replication_call(*volume_.ref, record_));
    if (!plan_.calls.empty() || record_.is_deleted) return;
    plan_secret();
    if (const api::ObjectRef claim = bound_claim(now_.state, *volume_.ref))
      plan_claim(parse(claim));
  }

 private:
  bool is_gone(const api::Replica& replica) const {
    return now_.state.lacks(api::kNode, {}, replica.node);
  }

  bool plan_deletion() {
    const std::string_view phase = volume_.node["status"]["phase"].string();
    const bool removes_data =
        volume_.node["spec"]["persistentVolumeReclaimPolicy"].string() == "Delete";
    if (!volume_.ref->deleting()) {
      if (removes_data && phase == "Released") plan_.calls.push_back(delete_call(*volume_.ref));
      return !plan_.calls.empty();
    }
    if (phase == "Bound") return false;
    if (removes_data && !std::ranges::all_of(record_.replicas, [this](const api::Replica& replica) {
          return replica.report.is_removed || is_gone(replica);
        })) {
      record_.is_deleted = true;
    } else if (has_finalizer(volume_.node, kReplicasFinalizer)) {
      remove_finalizer(volume_.node, kReplicasFinalizer);
      plan_.calls.push_back(update_call(volume_));
    }
    return true;
  }

  // The only current replica stays in the record, whatever has become of its node.
  void replace_replicas() {
    for (api::Replica& replica : record_.replicas) {
      const api::Replica& other = record_.peer_of(replica.node);
      const bool is_unstarted =
          replica.session.empty() && !replica.is_current && !is_node_ready(now_, replica.node);
      if ((!is_gone(replica) && !is_unstarted) || (record_.is_formatted && !other.is_current))
        continue;
      ReplicaPlacement placement(now_, api::storage_class_of(volume_.node),
                                 record_.file_system_bytes);
      if (const api::ObjectRef claim = bound_claim(now_.state, *volume_.ref))
        placement.consider_pod_of(*claim);
      Result<std::string> node = placement.choose(other.node);
      if (node)
        api::replace_replica(record_, replica, std::move(*node), now_.state.version());
      else
        obstacle_ = "; " + node.error().message;
    }
  }

  // A Pod on a node that is not ready cannot end. Once it is deleted, fencing makes it safe to
  // move.
  void choose_primary() {
    const std::vector<VolumeUser> users = volume_users(now_.state, *volume_.ref);
    const api::VolumeTransfer transfer = api::transfer_of(volume_.node);
    const std::string target = transfer.needs_target() ? transfer.to : "";
    const auto is_needed = [&](const api::Replica& replica) {
      const bool is_ready = is_node_ready(now_, replica.node);
      const bool is_stopping =
          record_.writer == replica.node && is_shutting_down(now_.state, replica.node);
      return (is_ready && (replica.node == target || replica.report.is_requested)) ||
             std::ranges::any_of(users, [&](const VolumeUser& user) {
               return user.node == replica.node &&
                      (is_ready || is_stopping || !user.is_terminating);
             });
    };
    if (const api::Replica* primary = record_.on(record_.primary);
        primary != nullptr && is_needed(*primary))
      return;
    record_.primary.clear();
    for (const api::Replica& replica : record_.replicas) {
      if ((record_.primary.empty() || replica.node == target) && replica.is_current &&
          is_needed(replica))
        record_.primary = replica.node;
    }
  }

  void plan_secret() {
    const std::string name = record_.secret_name(volume_.ref->name());
    if (now_.random == nullptr ||
        !now_.state.lacks(api::kSecret, api::kReplicationSecretNamespace, name))
      return;
    for_each_owned(
        now_.state, api::kSecret, api::kReplicationSecretNamespace, volume_.ref->uid(),
        [this](const api::ObjectRef& former) { plan_.calls.push_back(delete_call(*former)); });
    std::string bytes(32, '\0');
    now_.random->fill(bytes.data(), bytes.size());
    json::Tree tree;
    const json::Node secret = tree.make_object();
    secret.set("apiVersion", "v1");
    secret.set("kind", "Secret");
    const json::Node metadata = secret.object("metadata");
    metadata.set("name", name);
    metadata.set("namespace", api::kReplicationSecretNamespace);
    append_controller_reference(metadata.array("ownerReferences"), *volume_.ref);
    secret.set("immutable", true);
    secret.object("data").set("secret", base64(bytes));
    plan_.calls.push_back(create_call(api::kSecret, secret));
  }

  // The volume's capacity tells the nodes to grow, and the claim's shows that they have. A request
  // that proves too large can be lowered again.
  void plan_claim(const Parsed& claim) {
    const json::Node status = claim.node["status"];
    if (status["phase"].string() != "Bound") return;
    const std::string before = json::write(status);
    const int64_t wanted = std::max(
        record_.file_system_bytes,
        api::replicated_bytes(claim.node["spec"]["resources"]["requests"]["storage"].string()));
    if (const json::Node capacity = volume_.node["spec"]["capacity"];
        wanted != api::quantity_value(capacity["storage"].string())) {
      capacity.set("storage", api::bytes_quantity(wanted));
      plan_.calls.push_back(update_call(volume_));
    }
    if (api::quantity_value(status["capacity"]["storage"].string()) != record_.file_system_bytes)
      status.object("capacity").set("storage", api::bytes_quantity(record_.file_system_bytes));
    if (wanted > record_.file_system_bytes)
      set_condition(status,
                    {"FileSystemResizePending",
                     "True",
                     {},
                     "It grows while a Pod uses it and both replicas are in sync."},
                    now_.wall);
    else
      remove_condition(status, "FileSystemResizePending");
    api::ReplicationSummary summary =
        api::summarize(record_, {is_node_ready(now_, record_.replicas[0].node),
                                 is_node_ready(now_, record_.replicas[1].node)});
    summary.message += obstacle_;
    const bool is_news =
        find_condition(status, api::kReplicatedCondition)["reason"].string() != summary.state;
    set_condition(status,
                  {api::kReplicatedCondition, summary.state == "InSync" ? "True" : "False",
                   summary.state, summary.message},
                  now_.wall);
    if (json::write(status) == before) return;
    plan_.calls.push_back(update_call(claim, api::Subresource::kStatus));
    if (is_news && (summary.state == "Degraded" || summary.state == "Unavailable"))
      plan_.notes.push_back(
          {claim.ref, true, join({"Replication", summary.state}), summary.message});
  }

  const Now& now_;
  const Parsed volume_;
  const api::ReplicationRecord& stored_;
  api::ReplicationRecord record_;
  api::Plan& plan_;
  std::string obstacle_;  // to a new replica
};

Result<api::Plan> plan_replicated_volume(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef volume = now.state.get(api::kPersistentVolume, {}, key.name);
  if (!volume || !api::is_replicated(*volume)) return plan;
  if (const std::optional<api::ReplicationRecord> record = api::replication_of(*volume))
    ReplicatedVolume(now, volume, *record, plan).plan();
  else
    plan.notes.push_back({volume, true, "InvalidReplication",
                          join({"The annotation ", api::kReplication, " is missing or invalid"})});
  return plan;
}

void all_replicated_volumes(const api::State& state, Keys& keys) {
  wake_volumes_of_driver(state, api::kReplicatedDriver, keys);
}

void wake_replicas_of_node(const News& change, const api::State& state, Keys& keys) {
  if (concerns_replicas(change)) all_replicated_volumes(state, keys);
}

void wake_owner_of_secret(const News& change, const api::State&, Keys& keys) {
  if (change.type == api::ChangeType::kDeleted && change.owner().kind == "PersistentVolume")
    keys.insert({&api::kPersistentVolume, {}, std::string(change.owner().name)});
}

constexpr Watch kReplicationWatches[] = {{&api::kPersistentVolume, wake_itself},
                                         {&api::kPersistentVolumeClaim, wake_volume_of_claim},
                                         {&api::kPod, wake_volumes_of_pod},
                                         {&api::kSecret, wake_owner_of_secret},
                                         {&api::kNode, wake_replicas_of_node}};

}  // namespace

const Controller kReplicatedVolumeController{"replicated-volume-controller", kReplicationWatches,
                                             plan_replicated_volume, all_replicated_volumes};

}  // namespace coracle::controllers
