// SPDX-License-Identifier: GPL-2.0-or-later
// The replicated store: propose -> commit -> apply -> Change, for one voter as for five.
//
// propose() never blocks. All proposals of a loop turn become one log append and one fdatasync;
// then they are applied in order and each waiter hears its outcome. resourceVersion of a change =
// index of its log entry (D3).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/kind.h"
#include "base/list.h"
#include "base/result.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "store/replication/membership.h"

namespace coracle::store {

enum class Operation : uint8_t { kPut, kDelete };

// Something that a write relies on beside its own object. The proposer has seen `available` units
// of `name` in the state at version `since`, and takes `amount` of them. The leader refuses the
// write with kConflict if entries after `since` have taken so much that the rest does not suffice.
//
// Every write of a Namespace or a CustomResourceDefinition takes one unit of its storage key, so a
// claim of nothing on that key, with nothing available, requires the object to be unchanged.
struct Claim {
  std::string name;
  int64_t amount = 0;
  int64_t available = 0;
  uint64_t since = 0;
};

struct Proposal {
  Operation operation = Operation::kPut;
  const api::Kind* kind = nullptr;
  std::string ns;
  std::string name;
  std::string text;         // kPut: normal form (api/object.h)
  uint64_t expected = 0;    // version that the stored object must have; 0: no such object may exist
  bool for_leader = false;  // planned by who acts for the leader: refused once another one leads
  std::vector<Claim> claims = {};
  // If set, the write was admitted without a quorum read by the leader of this term. It is refused
  // with kConflict once that leadership has ended.
  raft::Term leader_term = 0;
  bool contended = false;  // it has lost several races: the leader lets its next attempt go first
  std::optional<Mono> deadline = {};  // the client waits no longer
  bool background = false;  // an Event of Coracle's own components, which do not wait for it
};

// Errors: kAlreadyExists or kConflict (the expectation did not hold when the entry was applied;
// nothing changed), kTooManyRequests (queue full), kUnavailable (disk full or quota: no leader:
// retry later), kTimeout (outcome unknown).
using OutcomeCallback = Callback<Result<api::Change>>;

struct ReadOptions {
  // The leader only waits for what it knows to be committed, and does not ask a quorum whether it
  // still leads. Sufficient for a write that carries Proposal::leader_term.
  bool trust_leadership = false;
  std::optional<Mono> deadline = {};
};

class SnapshotSource;  // store/replication/transport.h
class Transport;

// How soon a silent leader is given up: after one to two election timeouts.
struct Timing {
  Duration tick = milliseconds(125);
  uint32_t heartbeat_ticks = 2;
  uint32_t election_ticks = 6;

  constexpr Duration heartbeat() const { return tick * heartbeat_ticks; }
};
inline constexpr Timing kSlowDisks = {};  // flash cards that stall now and then
inline constexpr Timing kFastDisks = {milliseconds(10), 2, 10};

// The first start of a member that others have added: it waits to be called by them.
struct Joining {
  uint64_t cluster = 0;
  raft::NodeId member = raft::kNobody;
  std::vector<Member> members;  // as known so far, this one included
};

inline constexpr uint64_t kDefaultStoreBytes = uint64_t{2} << 30;

struct StoreOptions {
  std::string directory;     // e.g. /var/lib/coracle/store; made if absent
  size_t segment_bytes = 0;  // 0: limits.h
  size_t segments = 0;
  size_t message_bytes = 0;        // of entries sent at a time; 0: enough for a good throughput
  Transport* transport = nullptr;  // outlives the store; null: it stays alone
  // Random, fresh at every start: the cluster's id at the first, and what keeps the numbers of one
  // life apart from those of another.
  uint64_t entropy = 0;
  // First start only. Either this founds a cluster of one voter, which `self` names ...
  Member self = {};
  std::optional<Joining> joining = {};  // ... or it joins one.
  Timing timing = {};
  uint64_t bytes_max = kDefaultStoreBytes;  // of the database; beyond it no object is created
  size_t large_history_bytes = 0;           // see Ring::Bounds::large_bytes
};

// Where a watcher stands in the ring of recent changes.
struct Position {
  uint64_t sequence = 0;
  uint64_t version = 0;     // of the change before it
  std::string prefix = {};  // of the keys that the watcher needs; changes of others may be skipped
};

enum class RingRead : uint8_t {
  kChange,
  kEnd,
  kLost
};  // kLost: overwritten; the watcher must be closed

// A consistent LIST in key order at one version, row by row, without a copy of the list: rows as
// stored, corrected by the ring where they changed after `version()`. next() reads a bounded batch
// at a time; may be left between turns.
class Rows {
 public:
  virtual ~Rows() = default;
  struct Row {
    std::string_view key;   // storage key
    std::string_view text;  // normal form; valid until the next call
    uint64_t version = 0;
  };
  // False at the end. kExpired when the ring no longer reaches back to version().
  virtual Result<bool> next(Row& row) = 0;
  virtual uint64_t version() const = 0;
};

class Store : public api::State {
 public:
  virtual ~Store() = default;

  // A cancelled proposal goes on, and only its outcome is dropped.
  virtual Handle propose(Proposal proposal, OutcomeCallback done) = 0;

  // Asks a quorum that reads from here on miss nothing that was acknowledged before. The error
  // is kUnavailable: there is no leader, or no quorum behind it. A handle that is not pending means
  // that they miss nothing already, as always for a single voter; `done` is then not called.
  virtual Handle confirm(Callback<Result<>> done, const ReadOptions& options = {}) = 0;
  // Standing::term while Standing::leading, otherwise 0.
  virtual raft::Term leading_term() const = 0;
  // Whether the state may be shown without confirm(): it is no older than anything that this member
  // showed before its restart, and the member has not been removed.
  virtual bool may_serve_cached() const = 0;
  // The feeds have received every change up to this version. It lags version() within a loop turn.
  virtual uint64_t delivered_version() const = 0;
  // Grows when a snapshot replaces the state. The feeds then get the differences, not the history.
  virtual uint64_t snapshots_installed() const = 0;

  virtual Membership& membership() = 0;
  // A node has shown that it lives: the listeners of the leader are told, and nothing is written.
  // False: nobody leads.
  virtual bool vouch(std::string_view node) = 0;

  // The bytes of a backup file, pulled piece by piece while work goes on: the state as it is now,
  // with checksums. Not to be kept for long: the old state is held meanwhile.
  virtual Result<std::unique_ptr<SnapshotSource>> backup() = 0;

  // get() that tells apart: a null object if there is none, kCorrupt if its checksum does not
  // match.
  virtual Result<api::ObjectRef> find(const api::Kind& kind,
                                      std::string_view ns,
                                      std::string_view name) const = 0;

  // kinds: prefix = api::storage_prefix(kind) [+ ns + "/"]. `after`: only keys greater than it
  // (continue); empty: all. `at`: 0 for the newest version, else exactly that one (kExpired if
  // history does not reach it).
  virtual Result<std::unique_ptr<Rows>> rows(const std::string& prefix,
                                             const std::string& after,
                                             uint64_t at) const = 0;
  virtual Result<uint64_t> count(const std::string& prefix,
                                 const std::string& after) const = 0;  // newest state

  // Reactors: every change, in order, called at the end of the turn that applied it.
  virtual Handle subscribe(api::ChangeCallback on_change) = 0;

  // Watchers: pull. A subscription shows when there is something new. kExpired if `version` is
  // older than the ring reaches for the keys below `prefix` (empty: for all keys).
  virtual Result<Position> position_after(uint64_t version, std::string prefix = {}) const = 0;
  virtual RingRead read(Position& position,
                        api::Change& change) const = 0;  // kChange: position moved on

  virtual Result<>
  close() = 0;  // flushes everything; for an orderly stop (a crash instead is harmless)

  // For status, metrics and benchmarks.
  struct Figures {
    uint64_t applied = 0;
    uint64_t durable_applied = 0;  // in SQLite, synced
    uint64_t appends = 0;          // fdatasyncs of the log
    uint64_t entries = 0;
    uint64_t log_bytes = 0;
    uint64_t database_bytes = 0;
    uint64_t database_capacity = 0;  // StoreOptions::bytes_max, or less if the disk has less room
    uint64_t damaged_rows =
        0;  // reads that met a row with a wrong checksum (left out of State's lists)
    std::string unreadable_key = {};  // of an object that is damaged now; empty if none is known
    bool rebuilt = false;      // the database was rebuilt from its rows when the store opened
    bool damaged_log = false;  // an entry could not be read back
    bool read_only = false;    // disk full or failed
    size_t memory_bytes = 0;   // of the history and the memtable
    size_t index_bytes = 0;
    const api::Kind* most_indexed = nullptr;  // the kind with the largest part of index_bytes
    bool nearly_full() const { return database_bytes >= database_capacity / 5 * 4; }
  };
  virtual Figures figures() const = 0;
};

}  // namespace coracle::store
