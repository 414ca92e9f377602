// SPDX-License-Identifier: GPL-2.0-or-later
// What the cluster has revoked, as a text that can be kept outside the store. A restore merges such
// texts into the backup's state, so that an older backup revives no credential.
//
// The text is checked JSON (docs/formats.md) and holds no secret. It has the records of all users
// and nodes with a revocation, the UIDs of the join tokens that still exist, and which CAs were
// replaced.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/credential_records.h"
#include "base/result.h"
#include "cluster/rotation_record.h"

namespace coracle::cluster {

struct Revocations {
  std::string cluster;   // UID of the namespace kube-system, which restores and rotations keep
  uint64_t version = 0;  // of the store when the text was made
  std::vector<api::UserRecord> users;
  std::vector<api::NodeRecord> nodes;
  std::vector<std::string> join_tokens;  // An older token that is not listed was deleted.
  RotationRecord rotation = {};          // without the steps of the servers

  std::string text() const;
};

// These two fail if a record or a token cannot be read, or the cluster is not set up yet.
Result<Revocations> read_revocations(const api::State& state);
Result<std::string> current_revocations(const api::State& state);

Result<Revocations> parse_revocations(std::string_view text);  // kCorrupt

// Whether the change revokes a certificate, a user or a node, completes a rotation of the CA, or
// deletes a join token that has not expired by `now`.
bool is_new_revocation(const api::Change& change, Wall now);
// Whether it may change anything in the text but its version.
bool concerns_revocations(const api::Change& change);

}  // namespace coracle::cluster
