// SPDX-License-Identifier: GPL-2.0-or-later
// What a member reports to the leader outside the log: heartbeats of nodes, damaged rows, a full
// disk, and the request for a new Secrets key.
#pragma once

#include "store/replica.h"
#include "store/replication/follower_tracker.h"
#include "store/secrets_encryption.h"

namespace coracle::store {

class LeaderNotices final : public Vault::Owner {
 public:
  LeaderNotices(const Replica& replica, FollowerTracker& followers, SecretsEncryption& keys);

  void hear(raft::NodeId from, const Word& word);
  void report_full_disk();  // at least once for each heartbeat of the leader
  void check_database();    // its next slice, if one is due
  bool vouch(std::string_view node);
  void maintain_after_heartbeat();  // at the end of each turn

 private:
  bool tell_leader(const Word& word);
  void report_damaged_rows();
  Result<> renew_key() override;

  StoreParts& parts_;
  StoreStatus& status_;
  RaftNode& raft_;
  LocalStorage& storage_;
  Proposer& proposer_;
  MemberDesk& desk_;
  FollowerTracker& followers_;
  SecretsEncryption& keys_;

  Mono next_scrub_;
  bool is_maintenance_due_ = false;
};

}  // namespace coracle::store
