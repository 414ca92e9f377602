// SPDX-License-Identifier: GPL-2.0-or-later
// Fencing of the members that a reset or a restore has left behind.
//
// A recovery keeps the CAs and gives the cluster a new id. Ids of founded clusters are odd. The id
// of a recovered cluster is even and grows with its first resourceVersion, so two members with
// certificates of one CA can tell from the ids alone which of them belongs to the later cluster.
// The other one records that in its directory and does not open its store again.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "port/disk.h"
#include "raft/message.h"

namespace coracle::store {

// A recovery skips at least this many versions: more than the lost members can have used.
inline constexpr uint64_t kVersionJump = uint64_t{1} << 32;
inline constexpr int kClusterRandomBits = 10;

constexpr uint64_t recovered_cluster_id(uint64_t first_version, uint64_t entropy) {
  return first_version << kClusterRandomBits | (entropy % (1u << (kClusterRandomBits - 1))) << 1;
}

// 0 for a cluster that was founded and never recovered.
constexpr uint64_t first_version_of(uint64_t cluster) {
  const uint64_t version = cluster >> kClusterRandomBits;
  return cluster % 2 == 0 && version >= kVersionJump ? version : 0;
}

constexpr bool supersedes(uint64_t cluster, uint64_t other) {
  return first_version_of(cluster) != 0 && (first_version_of(other) == 0 || cluster > other);
}

// A recovered cluster connects to the addresses of its former members, which may not know where it
// is. The transport gets those addresses under these ids, and no message is sent to them.
inline constexpr raft::NodeId kFirstFormerMember = raft::NodeId{1} << 62;
inline constexpr size_t kFormerMembersMax = 16;

constexpr bool is_former_member(raft::NodeId id) {
  return id >= kFirstFormerMember && id - kFirstFormerMember < kFormerMembersMax;
}

// `directory` is that of the store in all of these.
std::vector<std::string> former_addresses(const std::string& directory, port::Disk& disk);
Result<> add_former_addresses(const std::string& directory,
                              std::vector<std::string> addresses,
                              port::Disk& disk);

Result<> fence(const std::string& directory, uint64_t later_cluster, port::Disk& disk);
Result<> check_not_fenced(const std::string& directory, port::Disk& disk);  // kConflict
uint64_t fenced_by(const std::string& directory, port::Disk& disk);         // 0: no cluster
Result<> remove_fence(const std::string& directory, port::Disk& disk);

}  // namespace coracle::store
