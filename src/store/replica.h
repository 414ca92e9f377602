// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of a member that all its other parts are built on.
#pragma once

#include "store/local_storage.h"
#include "store/replication/member_desk.h"
#include "store/replication/raft_node.h"

namespace coracle::store {

struct Replica {
  StoreParts& parts;
  StoreStatus& status;
  RaftNode& raft;
  LocalStorage& storage;
  Proposer& proposer;
  MemberDesk& desk;
};

}  // namespace coracle::store
