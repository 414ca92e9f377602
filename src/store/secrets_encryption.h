// SPDX-License-Identifier: GPL-2.0-or-later
// Proposes and applies new keys for Secrets, and encrypts the stored ones again with the newest.
#pragma once

#include "store/replica.h"

namespace coracle::store {

class SecretsEncryption {
 public:
  explicit SecretsEncryption(const Replica& replica);

  Result<> open_vault();
  void make_key();
  void add_key(std::string_view entry);
  void seal_again();

  bool needs_first_key() const { return parts_.vault.lacks_keys(); }
  void on_leader_changed() { seals_again_ = true; }

 private:
  Result<Chunk> stored_secrets(const std::string& after);

  StoreParts& parts_;
  StoreStatus& status_;
  RaftNode& raft_;
  LocalStorage& storage_;
  Proposer& proposer_;

  raft::Index key_asked_ = 0;  // the entry of the last new key lies before it
  std::string sealed_to_;      // where seal_again() goes on; empty: at the start
  bool seals_again_ = false;   // there may be Secrets that the newest key did not seal
  bool found_unsealed_ = false;
};

}  // namespace coracle::store
