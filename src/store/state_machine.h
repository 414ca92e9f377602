// SPDX-License-Identifier: GPL-2.0-or-later
// The applied state and whoever watches it: rows and memtable, the ring of recent changes, feeds.
// Committed mutations come in, in order; the outcome of each depends on it and the state alone, so
// every member and every replay comes to the same one.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/subscribers.h"
#include "port/clock.h"
#include "store/disk/rows.h"
#include "store/entry.h"
#include "store/memtable.h"
#include "store/read_slices.h"
#include "store/recent.h"
#include "store/relation_index.h"
#include "store/replication/differences.h"
#include "store/ring.h"
#include "store/store.h"
#include "store/view.h"

namespace coracle::store {

class StateMachine final : DamageListener {
 public:
  // `listener` hears of damage to the database as a whole.
  StateMachine(port::Clock& clock,
               Reader& reader,
               const Vault& vault,
               DamageListener& listener,
               Ring::Bounds history = {});

  // What the database holds is the state after `version`; watchers cannot go further back.
  Result<> start(uint64_t version);
  // Reads a bounded part of what the index of relations lacks after a start.
  void continue_indexing() const;
  bool is_indexed() const { return !indexed_until_; }
  size_t memory_bytes() const { return ring_.bytes() + memtable_.young().bytes + digests_.bytes(); }
  const RelationIndex& relations() const { return relations_; }
  uint64_t objects_read() const { return slices_.reads(); }
  // `object` is what the proposer already made of the text, if it has the right version.
  Result<api::Change> apply(const Mutation& mutation, uint64_t index, api::ObjectRef object);
  // The state was replaced: the feeds are notified of what is different now, as if it had just
  // changed. All these changes have one version. Each continue_comparison() does a bounded part,
  // and nothing may be applied while comparing().
  void begin_comparison(std::unique_ptr<Reader> old_reader, Memtable old_memtable);
  void continue_comparison();
  bool comparing() const { return comparison_ != nullptr; }
  void skip(uint64_t index) { applied_ = index; }  // an entry that changes nothing
  // A proposal will look the key up when it is applied: keeps the answer until then.
  Result<uint64_t> look_up(const std::string& key);
  void forget_lookup(const std::string& key) { looked_up_.erase(key); }
  void forget_lookups() { looked_up_.clear(); }

  uint64_t applied() const { return applied_; }
  uint64_t delivered() const {
    return fresh_.empty() && !delivering_ && !comparing() ? applied_ : delivered_;
  }
  ReadSlices& slices() { return slices_; }
  Memtable& memtable() { return memtable_; }
  const View& view() const { return view_; }
  const Vault& vault() const { return vault_; }
  uint64_t damaged_rows() const { return damaged_rows_; }
  // A key whose row was found damaged and has not been written since; empty if there is none.
  std::string unreadable_key() const { return unreadable_.empty() ? "" : *unreadable_.begin(); }
  KeyDigest key_digest() const { return digests_.total(); }
  // Checks the next chunks of rows and their part of the index, and starts over after the last.
  void scrub(size_t chunks);
  void trim_history() { ring_.trim(clock_.now()); }
  // Keys of damaged rows that were met since the last call; not all, if they are many.
  std::vector<std::string> take_damaged() { return std::exchange(damaged_, {}); }
  bool has_fresh() const { return !fresh_.empty(); }
  void deliver_changes();
  void drop_fresh() { fresh_.clear(); }

  // As declared by Store and api::State.
  Result<api::ObjectRef> find(const api::Kind& kind,
                              std::string_view ns,
                              std::string_view name) const;
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const;
  void list_after(const api::Kind& kind, const std::string& after, api::Visitor& visitor) const;
  void list_related_keys(api::Related group, const api::Key* after, api::KeyVisitor& visitor) const;
  Result<std::unique_ptr<Rows>> rows(const std::string& prefix,
                                     const std::string& after,
                                     uint64_t at) const;
  Result<uint64_t> count(const std::string& prefix, const std::string& after) const;
  Handle subscribe(api::ChangeCallback on_change);
  Result<Position> position_after(uint64_t version, std::string prefix) const;
  RingRead read(Position& position, api::Change& change) const;

 private:
  // False: the visitor stopped, or something had to be left out.
  bool visit_range(const api::Kind& kind,
                   std::string after,
                   const std::string& end,
                   api::Visitor& visitor) const;
  void note_damaged(const std::string& key) const;
  void on_database_damaged(const Error& finding) override;
  Result<std::optional<Stored>> before(const Mutation& mutation);
  Result<api::Change> change(const Mutation& mutation,
                             const std::optional<Stored>& stored,
                             api::ObjectRef object) const;
  void commit(const Mutation& mutation,
              const api::Change& change,
              const std::optional<Stored>& before);
  void index_row(ViewRow& row) const;
  Result<> tell(const ViewRow* was, const ViewRow* is);

  port::Clock& clock_;
  Reader& reader_;
  const Vault& vault_;
  DamageListener& listener_;
  Memtable memtable_;
  KeyDigests digests_{reader_, memtable_};
  View view_;
  Ring ring_;
  mutable RelationIndex relations_;
  mutable std::optional<std::string> indexed_until_;  // a key; unset: it has all
  mutable Recent recent_;
  mutable ReadSlices slices_{clock_};
  uint64_t applied_ = 0;
  uint64_t delivered_ = 0;  // while changes wait or are being delivered
  bool delivering_ = false;
  std::unique_ptr<SnapshotComparison> comparison_;
  std::map<std::string, std::optional<Stored>, std::less<>> looked_up_;
  Subscribers<const api::Change&> feeds_;
  std::vector<api::Change> fresh_;  // applied in this turn
  mutable uint64_t damaged_rows_ = 0;
  mutable std::vector<std::string> damaged_;
  mutable std::set<std::string, std::less<>> unreadable_;  // not all, if they are many
  // Damaged rows whose relations are not known, and whether they have owners. An empty key stands
  // for any.
  mutable std::map<std::string, bool> unindexed_;
  std::string scrubbed_;  // up to this key
};

}  // namespace coracle::store
