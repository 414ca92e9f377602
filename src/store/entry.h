// SPDX-License-Identifier: GPL-2.0-or-later
// The payload of a log entry: one mutation of one object, or the refusal of one that was asked for
// by another member; and who waits for the outcome.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "store/store.h"

namespace coracle::store {

// Whose proposal it is: sequence is a number of that member's own, never used twice.
struct Origin {
  raft::NodeId member = raft::kNobody;
  uint64_t sequence = 0;
};

// Views into the payload or into whoever proposes it.
struct Mutation {
  Operation operation = Operation::kPut;
  uint64_t expected = 0;
  std::string_view key;
  std::string_view text;  // kPut
  Origin origin = {};

  std::string encode() const;
  static std::optional<Mutation> decode(std::string_view payload);
};

// A mutation on its way to the leader, with what only the leader needs. Never in the log.
struct Forwarded {
  std::vector<Claim> claims;
  bool contended = false;
  std::string_view mutation;  // encoded
  bool background = false;

  std::string encode() const;
  static std::optional<Forwarded> decode(std::string_view payload);
};

// Tells the proposer, through the log, that the leader did not take its proposal.
struct Refusal {
  Origin origin;
  Error error;

  std::string encode() const;
  static std::optional<Refusal> decode(std::string_view payload);
};

// A word to the leader: goes there as a proposal does, and never into the log.
struct Word {
  // Numbers as of entries.
  enum class About : char { kNodeAlive = 4, kRowDamaged = 5, kNewKey = 7, kDiskFull = 9 } about;
  std::string_view name;  // of the node; the row's key

  std::string encode() const;
  static std::optional<Word> decode(std::string_view payload);
};

}  // namespace coracle::store
