// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/cli/replicas.h"

#include <algorithm>

#include "api/network/agent_link.h"
#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "cli/io/pause.h"
#include "cli/io/printable.h"

namespace coracle::cli {
namespace {

constexpr size_t kReplicaPollsMax = 300;  // one each second

Result<api::ReplicationRecord> record_of(const Claim& claim) {
  std::optional<api::ReplicationRecord> record = api::replication_of(claim.volume());
  if (!record) return refused({"the volume has no valid annotation ", api::kReplication});
  return std::move(*record);
}

uint64_t version_of(const Claim& claim) {
  return parse_unsigned(claim.volume()["metadata"]["resourceVersion"].string()).value_or(0);
}

api::ReplicationSummary summary_of(const Claim& claim, const api::ReplicationRecord& record) {
  return api::summarize(record, {is_node_ready(claim.find_node(record.replicas[0].node)),
                                 is_node_ready(claim.find_node(record.replicas[1].node))});
}

Result<> store_record(VolumeApi& api, Claim& claim, const api::ReplicationRecord& record) {
  json::Tree tree;
  const json::Node metadata = tree.make_object().object("metadata");
  metadata.object("annotations").set(api::kReplication, api::replication_text(record));
  metadata.set("resourceVersion", claim.volume()["metadata"]["resourceVersion"]);
  TRY(api.patch(join({"/api/v1/persistentvolumes/", object_name(claim.volume())}), tree.root()));
  return claim.load();
}

// A dead node counts as ready for up to 40 s, so it must also answer.
Result<> check_replica_node(VolumeApi& api, const Claim& claim, std::string_view name) {
  const json::Node node = claim.find_node(name);
  if (!is_node_ready(node) ||
      node["metadata"]["annotations"][api::kReplication].string() != api::kReplicationAvailable)
    return refused({"name a node that is ready and has DRBD with --to"});
  if (api::is_behind_nat(node)) return refused({"node ", name, " is behind NAT"});
  Document status;
  return api.get_status(name, object_name(claim.volume()), status);
}

// The replica that Pods use stays, and the target replaces the other one.
Result<> relocate_replica(VolumeApi& api,
                          Claim& claim,
                          api::ReplicationRecord record,
                          const Config& config) {
  TRY(check_replica_node(api, claim, config.target_node));
  const auto kept = std::ranges::find_if(record.replicas, [&](const api::Replica& replica) {
    return api::may_replace_peer(record, replica) && check_replica_node(api, claim, replica.node);
  });
  if (kept == record.replicas.end())
    return refused({"no replica can be copied now: ", summary_of(claim, record).message});
  api::Replica& replaced = record.peer_of(kept->node);
  if (replaced.is_current && !config.force)
    return refused({"this gives up the replica on node ", replaced.node, ", so only node ",
                    kept->node,
                    " has the data until the new one is in sync; --force accepts that"});
  api::replace_replica(record, replaced, config.target_node, version_of(claim));
  TRY(store_record(api, claim, record));
  print(join({"node ", config.target_node, " gets a replica of ", claim.name(), " from node ",
              kept->node, "; `coracle volume ls` shows the progress\n"}));
  return {};
}

Result<> replace_both(VolumeApi& api,
                      Claim& claim,
                      api::ReplicationRecord record,
                      std::string target) {
  for (const api::Replica& replica : record.replicas) {
    if (target.empty() && is_node_ready(claim.find_node(replica.node))) target = replica.node;
  }
  TRY(check_replica_node(api, claim, target));
  json::Node other = claim.nodes().first();
  while (other &&
         (object_name(other) == target || !check_replica_node(api, claim, object_name(other))))
    other = other.next();
  if (!other)
    return refused({"new replicas need two ready nodes with DRBD; join a second one first"});
  api::Replica& second = record.peer_of(target);
  api::Replica& first = record.peer_of(second.node);
  second.is_current = false;
  api::replace_replica(record, first, std::move(target), version_of(claim));
  api::replace_replica(record, second, second.node, version_of(claim));
  record.is_formatted = false;
  record.needs_import = true;
  return store_record(api, claim, record);
}

Result<> try_move(VolumeApi& api, Claim& claim, const Config& config) {
  api::ReplicationRecord record = TRY(record_of(claim));
  const api::ReplicationSummary summary = summary_of(claim, record);
  api::Replica* replica = record.on(config.target_node);
  if (replica == nullptr) return relocate_replica(api, claim, record, config);
  api::Replica& other = record.peer_of(config.target_node);
  if (summary.state != "Unavailable" && record.replicas[0].report.problem.empty() &&
      record.replicas[1].report.problem.empty())
    return refused({"a replicated claim follows its Pod between ", record.replicas[0].node, " and ",
                    record.replicas[1].node, "; drain the node that it should leave"});
  if (replica->session.empty() || replica->report.sync_percent >= 0 || replica->report.is_lost ||
      !is_node_ready(claim.find_node(replica->node)))
    return refused({"node ", config.target_node, " has no usable replica: ", summary.message});
  if (!config.force)
    return refused(
        {summary.message, "; --force gives up all writes that only node ", other.node, " has"});
  replica->is_current = true;
  api::replace_replica(record, other, other.node, version_of(claim));
  TRY(store_record(api, claim, record));
  print(join({"the replica of ", claim.name(), " on node ", config.target_node,
              " is now the current one\n"}));
  return {};
}

Result<> replace_if_unavailable(VolumeApi& api, Claim& claim, const Config& config) {
  const api::ReplicationRecord record = TRY(record_of(claim));
  const api::ReplicationSummary summary = summary_of(claim, record);
  if (summary.state != "Unavailable") return {};
  if (!config.force) return refused({summary.message, "; use --force to replace both replicas"});
  return replace_both(api, claim, record, config.target_node);
}

// Nodes and the controller write the record too. Their change may make the update wrong, so each
// attempt decides again from the current state.
Result<> retry_on_conflict(Result<> (*update)(VolumeApi&, Claim&, const Config&),
                           VolumeApi& api,
                           Claim& claim,
                           const Config& config) {
  for (size_t attempt = 1;; ++attempt) {
    Result<> updated = update(api, claim, config);
    if (updated || !api.should_retry(attempt)) return updated;
    TRY(claim.reload_with_nodes());
  }
}

}  // namespace

Result<> move_replica(VolumeApi& api, Claim& claim, const Config& config) {
  return retry_on_conflict(try_move, api, claim, config);
}

Result<> prepare_replicas_for_import(VolumeApi& api, Claim& claim, const Config& config) {
  TRY(retry_on_conflict(replace_if_unavailable, api, claim, config));
  std::string shown;
  for (size_t polls = 0; polls < kReplicaPollsMax; ++polls) {
    const api::ReplicationRecord record = TRY(record_of(claim));
    const api::ReplicationSummary summary = summary_of(claim, record);
    if (record.is_formatted || summary.state == "InSync") return {};
    if (std::exchange(shown, summary.message) != summary.message)
      print_error(join({"Creating: ", printable(shown), "\n"}));
    pause(api.machine(), seconds(1));
    TRY(claim.load());
  }
  return refused({"the replicas were not created; see `kubectl describe pvc ", claim.name(), "`"});
}

}  // namespace coracle::cli
