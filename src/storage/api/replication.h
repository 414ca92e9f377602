// SPDX-License-Identifier: GPL-2.0-or-later
// The store's record of a replicated volume: which nodes have a replica, which replicas are
// current, and which node may write. It is an annotation of the PersistentVolume, and every change
// is conditional on the version that it was computed from.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/client.h"
#include "json/tree.h"

namespace coracle::api {

// The provisioner, and spec.csi.driver of its volumes.
inline constexpr std::string_view kReplicatedDriver = "replicated.coracle.io";
// Of a PersistentVolume: the record. Of a Node: kReplicationAvailable, or why it is not.
inline constexpr std::string_view kReplication = "coracle.io/replication";
inline constexpr std::string_view kReplicationAvailable = "available";
inline constexpr std::string_view kReplicationSecretNamespace = "kube-system";
inline constexpr std::string_view kReplicatedCondition = "Replicated";  // of a claim
inline constexpr int64_t kReplicatedVolumesMax = 200;
inline constexpr uint16_t kFirstReplicationPort = 7788;

// What a node says about its replica. No automatic decision about data depends on it.
struct ReplicaReport {
  bool is_requested = false;  // An export or import needs the volume on this node.
  bool is_connected = false;
  bool is_lost = false;  // It has no working device, and a problem says why.
  bool is_removed = false;
  int64_t sync_percent = -1;  // -1: it is consistent
  std::string problem = {};
  friend bool operator==(const ReplicaReport&, const ReplicaReport&) = default;
};

struct Replica {
  std::string node;
  int64_t id = 0;            // in the name of its file; a later replica has a greater one
  bool is_current = false;   // It has every acknowledged write.
  std::string session = {};  // changes with each boot of the node; empty: there is no file yet
  std::string address = {};
  ReplicaReport report = {};
  // It was the writer when its node lost power. Its disk may have failed just before, unrecorded,
  // and then only the peer has the last writes. It is not used until DRBD has compared the two.
  bool needs_comparison = false;
  friend bool operator==(const Replica&, const Replica&) = default;
};

struct ReplicationRecord {
  int64_t index = 0;      // unique in the cluster: the DRBD minor, and the offset of the port
  int64_t revision = 0;   // A node raises it, so that each of its writes changes the object.
  int64_t takeovers = 0;  // how often a secondary has declared its peer outdated
  std::string primary;    // the node that may write
  std::string writer;     // the node whose last writes may not be on the other's disk yet
  int64_t file_system_bytes = 0;
  bool is_formatted = false;
  bool needs_import = false;  // It is formatted without the directory that Pods need.
  bool is_deleted = false;    // The nodes are to remove their files.
  std::array<Replica, 2> replicas;

  Replica* on(std::string_view node);  // null: that node has none
  const Replica* on(std::string_view node) const;
  Replica& peer_of(std::string_view node) { return replicas[replicas[0].node == node ? 1 : 0]; }
  const Replica& peer_of(std::string_view node) const {
    return replicas[replicas[0].node == node ? 1 : 0];
  }
  bool is_current_on(std::string_view node) const;
  int64_t newest_id() const;
  uint16_t port() const { return static_cast<uint16_t>(kFirstReplicationPort + index); }
  // Each pair of replicas has a Secret of its own.
  std::string secret_name(std::string_view volume) const;
  friend bool operator==(const ReplicationRecord&, const ReplicationRecord&) = default;
};

bool is_replicated(const Object& volume);
// Nothing if the volume has no valid record.
std::optional<ReplicationRecord> replication_of(json::Node volume);
std::optional<ReplicationRecord> replication_of(const Object& volume);
std::string replication_text(const ReplicationRecord& record);
Call replication_call(const Object& volume, const ReplicationRecord& record);

// Whether this replica has all writes on its own disk, so that its peer can be given up.
bool may_replace_peer(const ReplicationRecord& record, const Replica& kept);
// Puts an empty replica on `node` in its place. `version` is a recent one of the store: IDs that
// follow it stay unique when a backup is restored.
void replace_replica(ReplicationRecord& record,
                     Replica& replica,
                     std::string node,
                     uint64_t version);

// Whether a node may make this change. It cannot declare its own replica current.
bool is_change_allowed(const ReplicationRecord& before,
                       const ReplicationRecord& after,
                       std::string_view node);

// The size of the file system for a quantity.
int64_t replicated_bytes(std::string_view quantity);
// Why the Node cannot have a replica; empty: it can.
std::string replication_obstacle(const Object& node);

struct ReplicationSummary {
  std::string_view state;  // Creating, InSync, Syncing, Degraded or Unavailable
  std::string message;
};
// `is_ready` says for each replica whether its Node is.
ReplicationSummary summarize(const ReplicationRecord& record, std::array<bool, 2> is_ready);

}  // namespace coracle::api
