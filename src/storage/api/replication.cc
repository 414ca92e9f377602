// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/api/replication.h"

#include <algorithm>

#include "api/quantity.h"
#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr int64_t kReplicationFormat = 1;
constexpr size_t kReplicationBytesMax = 16384;

Replica read_replica(json::Node row) {
  return {std::string(row["node"].string()),
          row["id"].integer(),
          row["current"].boolean(),
          std::string(row["session"].string()),
          std::string(row["address"].string()),
          {row["requested"].boolean(), row["connected"].boolean(), row["lost"].boolean(),
           row["removed"].boolean(), row["syncPercent"].integer(-1),
           std::string(row["problem"].string())},
          row["needsComparison"].boolean()};
}

void write_replica(const Replica& replica, json::Node row) {
  row.set("node", replica.node);
  row.set("id", replica.id);
  row.set("current", replica.is_current);
  row.set("session", replica.session);
  row.set("address", replica.address);
  if (replica.needs_comparison) row.set("needsComparison", true);
  const ReplicaReport& report = replica.report;
  if (report.is_requested) row.set("requested", true);
  if (report.is_connected) row.set("connected", true);
  if (report.is_lost) row.set("lost", true);
  if (report.is_removed) row.set("removed", true);
  if (report.sync_percent >= 0) row.set("syncPercent", report.sync_percent);
  if (!report.problem.empty()) row.set("problem", report.problem);
}

std::string describe_replica(const Replica& replica, bool is_ready) {
  const ReplicaReport& report = replica.report;
  const std::string text = join({replica.node, " is ",
                                 replica.session.empty() ? "empty"
                                 : replica.is_current    ? "current"
                                                         : "outdated"});
  if (!is_ready) return text + " (the node is not ready)";
  if (!report.problem.empty()) return join({text, " (", report.problem, ")"});
  if (replica.needs_comparison && !report.is_connected)
    return text + " (it has restarted, and waits to be compared with the other replica)";
  if (report.is_connected && report.sync_percent >= 0)
    return join({text, " (", std::to_string(report.sync_percent), "% synced)"});
  return report.is_connected ? text : text + " (not connected)";
}

}  // namespace

Replica* ReplicationRecord::on(std::string_view node) {
  Replica& replica = replicas[replicas[0].node == node ? 0 : 1];
  return replica.node == node ? &replica : nullptr;
}

const Replica* ReplicationRecord::on(std::string_view node) const {
  const Replica& replica = replicas[replicas[0].node == node ? 0 : 1];
  return replica.node == node ? &replica : nullptr;
}

bool ReplicationRecord::is_current_on(std::string_view node) const {
  const Replica* replica = on(node);
  return replica != nullptr && replica->is_current;
}

int64_t ReplicationRecord::newest_id() const {
  return std::max(replicas[0].id, replicas[1].id);
}

std::string ReplicationRecord::secret_name(std::string_view volume) const {
  return join({volume, ".replication-", std::to_string(newest_id())});
}

bool is_replicated(const Object& volume) {
  return skim(volume.text(), {"spec", "csi", "driver"}) == kReplicatedDriver;
}

std::optional<ReplicationRecord> replication_of(json::Node volume) {
  const std::string_view text = volume["metadata"]["annotations"][kReplication].string();
  json::Tree tree;
  if (volume["spec"]["csi"]["driver"].string() != kReplicatedDriver ||
      text.size() > kReplicationBytesMax || !tree.parse(text))
    return std::nullopt;
  const json::Node root = tree.root();
  ReplicationRecord record{
      root["index"].integer(-1),
      root["revision"].integer(),
      root["takeovers"].integer(),
      std::string(root["primary"].string()),
      std::string(root["writer"].string()),
      root["fileSystemBytes"].integer(),
      root["formatted"].boolean(true),
      root["needsImport"].boolean(),
      root["deleted"].boolean(),
      {read_replica(root["replicas"].at(0)), read_replica(root["replicas"].at(1))}};
  const auto is_counter = [](int64_t value) { return value >= 0 && value < INT64_MAX / 2; };
  const auto& [one, other] = record.replicas;
  if (root["format"].integer() != kReplicationFormat || record.index < 0 ||
      record.index >= kReplicatedVolumesMax || !is_counter(record.revision) ||
      !is_counter(record.takeovers) || !is_counter(one.id) || !is_counter(other.id) ||
      one.node.empty() || other.node.empty() || one.node == other.node ||
      (!one.is_current && !other.is_current))
    return std::nullopt;
  return record;
}

std::optional<ReplicationRecord> replication_of(const Object& volume) {
  json::Tree tree;
  return is_replicated(volume) ? replication_of(volume.parse(tree)) : std::nullopt;
}

std::string replication_text(const ReplicationRecord& record) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("format", kReplicationFormat);
  root.set("index", record.index);
  root.set("revision", record.revision);
  root.set("takeovers", record.takeovers);
  root.set("primary", record.primary);
  root.set("writer", record.writer);
  root.set("fileSystemBytes", record.file_system_bytes);
  root.set("formatted", record.is_formatted);
  if (record.needs_import) root.set("needsImport", true);
  if (record.is_deleted) root.set("deleted", true);
  for (const Replica& replica : record.replicas)
    write_replica(replica, root.array("replicas").append_object());
  return json::write(root);
}

Call replication_call(const Object& volume, const ReplicationRecord& record) {
  json::Tree tree;
  const json::Node patch = tree.make_object();
  patch.object("metadata").object("annotations").set(kReplication, replication_text(record));
  Call call;
  call.verb = CallVerb::kMergePatch;
  call.key = {&kPersistentVolume, {}, std::string(volume.name())};
  call.body = json::write(patch);
  call.expected_version = volume.version();
  return call;
}

bool may_replace_peer(const ReplicationRecord& record, const Replica& kept) {
  const Replica& peer = record.peer_of(kept.node);
  return kept.is_current && !kept.needs_comparison && !kept.report.is_lost &&
         (!peer.is_current || (record.writer != peer.node && record.primary != peer.node));
}

void replace_replica(ReplicationRecord& record,
                     Replica& replica,
                     std::string node,
                     uint64_t version) {
  if (record.primary == replica.node) record.primary.clear();
  if (record.writer == replica.node) record.writer.clear();
  record.peer_of(replica.node).needs_comparison = false;
  replica = {std::move(node), std::max(record.newest_id() + 1, static_cast<int64_t>(version)),
             !record.peer_of(replica.node).is_current};
}

bool is_change_allowed(const ReplicationRecord& before,
                       const ReplicationRecord& after,
                       std::string_view node) {
  const Replica* own = before.on(node);
  const Replica* changed = after.on(node);
  if (own == nullptr || changed == nullptr || changed->id != own->id ||
      (changed->is_current && !own->is_current))
    return false;
  ReplicationRecord allowed = before;
  allowed.revision = before.revision + 1;
  *allowed.on(node) = *changed;
  if (own->is_current) allowed.peer_of(node).is_current = after.peer_of(node).is_current;
  if (own->is_current && after.takeovers == before.takeovers + 1) ++allowed.takeovers;
  if (after.writer == node ? own->is_current : after.writer.empty() && before.writer == node)
    allowed.writer = after.writer;
  if (before.writer == node) {
    allowed.is_formatted = before.is_formatted || after.is_formatted;
    allowed.file_system_bytes = std::max(before.file_system_bytes, after.file_system_bytes);
  }
  return allowed == after;
}

// Below 16 MiB, ext4 has no room for a journal.
int64_t replicated_bytes(std::string_view quantity) {
  constexpr int64_t kMebibyte = 1 << 20;
  const int64_t bytes =
      std::clamp(quantity_value(quantity).value_or(0), 16 * kMebibyte, kMebibyte << 30);
  return (bytes + kMebibyte - 1) / kMebibyte * kMebibyte;
}

std::string replication_obstacle(const Object& node) {
  const std::string_view state = skim(node.text(), {"metadata", "annotations", kReplication});
  if (state == kReplicationAvailable) return {};
  return std::string(state.empty() ? "it is still joining" : state.substr(0, 200));
}

ReplicationSummary summarize(const ReplicationRecord& record, std::array<bool, 2> is_ready) {
  bool is_available = false;
  bool is_in_sync = true;
  bool is_syncing = false;
  std::string message;
  for (size_t i = 0; i < 2; ++i) {
    const Replica& replica = record.replicas[i];
    const bool is_up = is_ready[i] && replica.is_current;
    is_available = is_available || (is_up && !replica.report.is_lost &&
                                    (!replica.needs_comparison || replica.report.is_connected));
    is_in_sync = is_in_sync && is_up && replica.report.is_connected;
    is_syncing = is_syncing ||
                 (is_ready[i] && replica.report.is_connected && replica.report.sync_percent >= 0);
    message += join({i == 0 ? "" : ", ", describe_replica(replica, is_ready[i])});
  }
  if (!is_available) return {"Unavailable", message};
  if (is_syncing) return {"Syncing", message};
  if (is_in_sync) return {"InSync", message};
  return {record.is_formatted ? "Degraded" : "Creating", message};
}

}  // namespace coracle::api
