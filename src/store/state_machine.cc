// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/state_machine.h"

#include <algorithm>
#include <utility>

#include "api/bare_object.h"
#include "api/relations.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/search.h"
#include "base/tooth.h"
#include "store/disk/pack.h"
#include "store/replication/heartbeat.h"

namespace coracle::store {

namespace {

// Of these single objects are read with nearly every write, by admission and by controllers.
constexpr const api::Kind* kAskedOften[] = {&api::kNamespace, &api::kServiceAccount, &api::kNode};

// What is still known of an object whose row is damaged.
constexpr size_t kDamagedMax = 64;  // keys remembered until the leader is told

}  // namespace

StateMachine::StateMachine(port::Clock& clock,
                           Reader& reader,
                           const Vault& vault,
                           DamageListener& listener,
                           Ring::Bounds history)
    : clock_(clock),
      reader_(reader),
      vault_(vault),
      listener_(listener),
      view_(memtable_, reader, &vault, {&digests_, this}),
      ring_(history) {}

Result<> StateMachine::start(uint64_t version) {
  delivered_ = applied_;
  applied_ = version;
  if (!bites(Tooth::kSnapshotKeepsMemory)) memtable_ = Memtable();
  relations_ = {};
  indexed_until_ = "";
  unindexed_.clear();
  recent_.clear();
  looked_up_.clear();
  fresh_.clear();
  unreadable_.clear();
  ring_.start(version);
  TRY(digests_.load(slices_, version));
  // An ordinary cluster's index is complete at once.
  for (size_t bytes = 0; bytes < size_t{2} << 20; bytes += limits::kSliceBytes)
    continue_indexing();
  return {};
}

Result<uint64_t> StateMachine::look_up(const std::string& key) {
  auto known = looked_up_.find(key);
  if (known == looked_up_.end()) {
    Result<std::optional<Stored>> found = std::optional<Stored>();
    if (!recent_.is_absent(key)) found = view_.find(key);
    if (!found && found.error().code == Code::kCorrupt) note_damaged(key);
    known = looked_up_.emplace(key, TRY(std::move(found))).first;
  }
  return known->second ? known->second->object->version() : 0;
}

// What the key holds, from the proposal's own look-up if there was one.
Result<std::optional<Stored>> StateMachine::before(const Mutation& mutation) {
  const auto known = looked_up_.find(mutation.key);
  if (known == looked_up_.end()) return view_.find(mutation.key);
  std::optional<Stored> stored = std::move(known->second);
  looked_up_.erase(known);
  return stored;
}

// Nothing in an entry can make it fail to be applied. Where the row is damaged here nothing is
// decided: the leader has checked the expectation against all that lies before the entry
// (Proposer::check_expectation), so what is in the log holds, and every member does the same. Only
// the past of the change is not known; whoever watches has to list again.
Result<api::Change> StateMachine::apply(const Mutation& mutation,
                                        uint64_t index,
                                        api::ObjectRef object) {
  applied_ = index;
  if (object && object->version() != index) object = {};
  Result<std::optional<Stored>> found = before(mutation);
  std::optional<Stored> stored;
  uint64_t version = mutation.expected;
  if (found) {
    stored = std::move(*found);
    version = stored ? stored->object->version() : 0;
  } else {
    LOG(kError, "store: damaged row replaced", kv("key", mutation.key), kv("index", index));
  }
  if (version != mutation.expected && !bites(Tooth::kUncheckedApply)) {
    if (mutation.expected == 0) return fail(Code::kAlreadyExists, "the object already exists");
    return fail(Code::kConflict,
                "the object has been modified; please apply your changes to the latest version");
  }
  api::Change made = TRY(change(mutation, stored, std::move(object)));
  const bool existed =
      found ? stored.has_value() : found.error().code == Code::kCorrupt || mutation.expected != 0;
  const bool exists = mutation.operation == Operation::kPut;
  if (exists && !existed) digests_.on_created(mutation.key);
  if (existed && !exists) digests_.on_deleted(mutation.key);
  commit(mutation, made, stored);
  if (!found) ring_.start(index);
  return made;
}

Result<api::Change> StateMachine::change(const Mutation& mutation,
                                         const std::optional<Stored>& stored,
                                         api::ObjectRef object) const {
  const api::StoredName name = api::parse_storage_key(mutation.key);
  if (name.kind == nullptr) {
    return fail(Code::kInternal, join({"log entry for a key of an unknown kind: ", mutation.key}));
  }
  api::Change change;
  change.version = applied_;
  if (bites(Tooth::kVersionReused) && stored) change.version = stored->object->version();
  if (stored) change.before = stored->object;
  if (mutation.operation == Operation::kDelete) {
    change.type = api::ChangeType::kDeleted;
    std::string text = stored ? std::string(stored->object->text())
                              : api::bare_text(*name.kind, name.ns, name.name);
    change.after = TRY(api::make_object(*name.kind, std::move(text), applied_));
    return change;
  }
  change.type = mutation.expected == 0 ? api::ChangeType::kAdded : api::ChangeType::kModified;
  if (!object) {
    std::string text(mutation.text);
    TRY(vault_.open(mutation.key, text));
    object = TRY(api::make_object(*name.kind, std::move(text), applied_));
  }
  change.after = std::move(object);
  if (!stored && mutation.expected != 0) change.before = change.after;
  return change;
}

void StateMachine::commit(const Mutation& mutation,
                          const api::Change& change,
                          const std::optional<Stored>& before) {
  const std::string key(mutation.key);
  recent_.forget(key);
  unreadable_.erase(key);
  unindexed_.erase(key);
  MemoryRow row;
  row.mod_rev = change.version;
  if (before) row.stored.create_rev = before->create_rev;
  if (change.type != api::ChangeType::kDeleted) {
    row.stored.object = change.after;
    row.stored.create_rev = before ? before->create_rev : change.version;
    row.stored.revisions = before ? before->revisions + 1 : 1;
    row.has_owners = change.after->has_owners();
    row.lazy = may_wait(change.after->kind(), change.before, change.after->text());
    if (is_sealed(mutation.text) || is_packed(mutation.text)) row.stored_text = mutation.text;
  }
  relations_.update(before ? &*before->object : nullptr,
                    row.stored.object ? &*row.stored.object : nullptr);
  const size_t bytes_before = before ? before->object->text().size() : 0;
  const size_t bytes_after = row.stored.object ? row.stored.object->text().size() : 0;
  memtable_.put(key, std::move(row));
  if (bytes_before > bytes_after) memtable_.note_freed(bytes_before - bytes_after);
  if (fresh_.empty() && !delivering_) delivered_ = applied_ - 1;
  ring_.push(change, clock_.now());
  fresh_.push_back(change);
}

// The subscriber has already seen what is applied but not yet delivered.
Handle StateMachine::subscribe(api::ChangeCallback on_change) {
  return feeds_.add(
      [since = applied_, callback = std::move(on_change)](const api::Change& change) mutable {
        if (change.version > since) callback(change);
      });
}

// Subscribers may subscribe, cancel and propose from inside a change.
void StateMachine::deliver_changes() {
  const std::vector<api::Change> changes = std::exchange(fresh_, {});
  delivering_ = true;
  for (const api::Change& change : changes) {
    feeds_.notify(change);
    delivered_ = change.version;
  }
  delivering_ = false;
}

// Changes go into the index meanwhile, whether this has come to their keys or not.
void StateMachine::continue_indexing() const {
  const View as_stored(memtable_, reader_, nullptr, view_.guard());
  for (size_t bytes = 0; indexed_until_ && bytes < limits::kSliceBytes;) {
    Result<Chunk> chunk = as_stored.chunk(*indexed_until_, "\xff", View::Packed::kKeep);
    if (!chunk) {
      LOG(kError, "store: cannot read rows", kv("error", chunk.error().message));
      unindexed_[""] = true;
      indexed_until_.reset();
      return;
    }
    indexed_until_ = chunk->last ? std::nullopt : std::optional(chunk->reached);
    for (ViewRow& row : chunk->rows) {
      bytes += row.key.size() + row.text.size();
      index_row(row);
    }
  }
}

void StateMachine::index_row(ViewRow& row) const {
  slices_.count_read();
  if (row.object) return relations_.update(nullptr, &*row.object);
  const api::Kind* kind = api::parse_storage_key(row.key).kind;
  if ((row.flags & kHasOwners) == 0 &&
      (kind == nullptr || !api::has_relations_beside_owners(*kind)))
    return;
  const bool is_readable = row.intact && kind != nullptr && vault_.open(row.key, row.text);
  const Result<api::ObjectRef> object =
      is_readable ? api::make_object(*kind, std::move(row.text), row.version)
                  : fail(Code::kCorrupt, {});
  if (object) return relations_.update(nullptr, &**object);
  note_damaged(row.key);
  const bool is_many = unindexed_.size() >= kDamagedMax;
  unindexed_[is_many ? "" : row.key] = is_many || (row.flags & kHasOwners) != 0;
}

void StateMachine::scrub(size_t chunks) {
  const View as_stored(memtable_, reader_, nullptr, {&digests_, this});
  reader_.release_memory();
  do {
    const Result<Chunk> chunk = as_stored.chunk(scrubbed_, "\xff", View::Packed::kKeep);
    if (const Result<> checked = chunk ? as_stored.check_table_keys(*chunk) : chunk.error();
        !checked) {
      LOG(kError, "store: the check of the database has failed",
          kv("error", checked.error().message));
      scrubbed_.clear();
      break;
    }
    scrubbed_ = chunk->last ? std::string() : chunk->reached;
    for (const ViewRow& row : chunk->rows) {
      if (row.intact) continue;
      if (!unreadable_.contains(row.key)) LOG(kError, "store: damaged row", kv("key", row.key));
      note_damaged(row.key);
    }
  } while (--chunks > 0 && !scrubbed_.empty());
}

void StateMachine::note_damaged(const std::string& key) const {
  damaged_rows_++;
  if (unreadable_.size() < kDamagedMax) unreadable_.insert(key);
  const bool known = std::ranges::find(damaged_, key) != damaged_.end();
  if (!known && damaged_.size() < kDamagedMax) damaged_.push_back(key);
}

void StateMachine::on_database_damaged(const Error& finding) {
  damaged_rows_++;
  listener_.on_database_damaged(finding);
}

Result<api::ObjectRef> StateMachine::find(const api::Kind& kind,
                                          std::string_view ns,
                                          std::string_view name) const {
  slices_.count_read();
  std::string key = api::storage_key(kind, ns, name);
  if (key.ends_with('/')) return api::ObjectRef();  // no object's key; recent_ has lists under it
  const bool often =
      std::ranges::find(kAskedOften, &kind) != std::end(kAskedOften) || recent_.is_repeated(key);
  if (const Recent::Objects* known = often ? recent_.find(key) : nullptr) return known->front();
  if (recent_.is_absent(key)) return api::ObjectRef();
  Result<std::optional<Stored>> stored = view_.find(key);
  if (!stored) {
    if (stored.error().code == Code::kCorrupt) note_damaged(key);
    LOG(kError, "store: read failed", kv("error", stored.error().message));
    return std::move(stored).error();
  }
  unreadable_.erase(key);
  if (!*stored) {
    recent_.keep_absent(key);
    return api::ObjectRef();
  }
  if (often) recent_.keep(std::move(key), {(*stored)->object});
  return (*stored)->object;
}

namespace {

constexpr size_t kFewMax = 8;  // objects of a list that is remembered

Result<api::ObjectRef> object_of(const api::Kind& kind, ViewRow& row) {
  if (!row.intact) return fail(Code::kCorrupt, join({"damaged row ", row.key}));
  if (row.object) return row.object;
  return api::make_object(kind, std::move(row.text), row.version);
}

}  // namespace

void StateMachine::list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const {
  std::string prefix = api::storage_prefix(kind);
  if (!ns.empty()) prefix += join({ns, "/"});
  if (const Recent::Objects* known = recent_.find(prefix)) {
    const Recent::Objects objects = *known;  // visitors may read, too
    for (const api::ObjectRef& object : objects) {
      slices_.count_read();
      if (!visitor.visit(object)) return;
    }
    return;
  }
  struct Keeping final : api::Visitor {
    explicit Keeping(api::Visitor& visitor) : visitor_(visitor) {}
    bool visit(const api::ObjectRef& object) override {
      if (few.size() <= kFewMax) few.push_back(object);
      return visitor_.visit(object);
    }
    void on_unreadable(std::string_view key) override { visitor_.on_unreadable(key); }
    Recent::Objects few;
    api::Visitor& visitor_;
  };
  Keeping keeping(visitor);
  const bool whole = visit_range(kind, prefix, prefix_end(prefix), keeping);
  if (whole && keeping.few.size() <= kFewMax)
    recent_.keep(std::move(prefix), std::move(keeping.few));
}

void StateMachine::list_after(const api::Kind& kind,
                              const std::string& after,
                              api::Visitor& visitor) const {
  const std::string prefix = api::storage_prefix(kind);
  visit_range(kind, std::max(prefix, after), prefix_end(prefix), visitor);
}

bool StateMachine::visit_range(const api::Kind& kind,
                               std::string after,
                               const std::string& end,
                               api::Visitor& visitor) const {
  bool whole = true;
  for (bool last = false; !last;) {
    Result<Chunk> chunk = view_.chunk(after, end);
    if (!chunk) {
      LOG(kError, "store: list failed", kv("error", chunk.error().message));
      visitor.on_unreadable({});
      return false;
    }
    last = chunk->last;
    after = chunk->reached;
    for (ViewRow& row : chunk->rows) {
      slices_.count_read();
      const Result<api::ObjectRef> object = object_of(kind, row);
      if (object) {
        if (!visitor.visit(*object)) return false;
      } else {
        whole = false;
        visitor.on_unreadable(row.key);
        note_damaged(row.key);
        LOG(kError, "store: unreadable row omitted from a list",
            kv("error", object.error().message));
      }
    }
  }
  return whole;
}

void StateMachine::list_related_keys(api::Related group,
                                     const api::Key* after,
                                     api::KeyVisitor& visitor) const {
  while (!is_indexed())
    continue_indexing();
  const api::Relation relation = api::relation_of(group);
  for (const auto& [key, has_owners] : unindexed_) {
    const bool may_belong =
        relation == api::Relation::kOwner
            ? has_owners
            : key.empty() || api::parse_storage_key(key).kind == api::sole_kind_of(relation);
    if (may_belong) visitor.on_unreadable(key);
  }
  relations_.list(group, after, visitor);
}

namespace {

Error expired_error() {
  return fail(Code::kExpired, "too old resource version");
}
Error future_error(uint64_t wanted, uint64_t applied) {
  Error error = fail(Code::kTimeout, join({"Too large resource version: ", std::to_string(wanted),
                                           ", current: ", std::to_string(applied)}));
  error.retry_after_s = 1;
  return error;
}

}  // namespace

Result<std::unique_ptr<Rows>> StateMachine::rows(const std::string& prefix,
                                                 const std::string& after,
                                                 uint64_t at) const {
  const uint64_t version = at == 0 ? applied_ : at;
  if (version > applied_) return future_error(version, applied_);
  if (version < applied_ && !ring_.reaches(version, prefix)) return expired_error();
  return std::unique_ptr<Rows>(std::make_unique<RowsAt>(
      view_, ring_, RowsAt::From{prefix, std::max(prefix, after), version}));
}

Result<uint64_t> StateMachine::count(const std::string& prefix, const std::string& after) const {
  return view_.count(std::max(prefix, after), prefix_end(prefix));
}

Result<Position> StateMachine::position_after(uint64_t version, std::string prefix) const {
  if (version > applied_) return future_error(version, applied_);
  if (!ring_.reaches(version, prefix)) return expired_error();
  return Position{ring_.sequence_after(version), version, std::move(prefix)};
}

RingRead StateMachine::read(Position& position, api::Change& change) const {
  return ring_.read(position, change);
}

}  // namespace coracle::store
