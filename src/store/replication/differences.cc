// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/differences.h"

#include <utility>

#include "base/limits.h"
#include "base/log.h"
#include "base/tooth.h"
#include "store/state_machine.h"

namespace coracle::store {
namespace {

constexpr const char* kEnd = "0";  // behind all keys

size_t size_of(const ViewRow& row) {
  return row.key.size() + (row.object ? row.object->bytes() : row.text.size());
}

// Only rows that differ are decrypted and unpacked.
Result<api::ObjectRef> object_in(const api::Kind& kind, const ViewRow* row, const Vault& vault) {
  if (row == nullptr) return api::ObjectRef();
  if (row->object) return row->object;
  std::string text = row->text;
  TRY(vault.open(row->key, text));
  return api::make_object(kind, std::move(text), row->version);
}

}  // namespace

const ViewRow* RowCursor::row() {
  while (at_ == chunk_.rows.size() && !chunk_.last) {
    Result<Chunk> next = view_.chunk(after_, kEnd);
    if (!next) {
      LOG(kError, "store: cannot read the state before the snapshot",
          kv("error", next.error().message));
      chunk_ = {};
      chunk_.last = true;
    } else {
      chunk_ = std::move(*next);
    }
    after_ = chunk_.reached;
    at_ = 0;
  }
  return at_ == chunk_.rows.size() ? nullptr : &chunk_.rows[at_];
}

// An object that was replaced under its name is deleted and added, as it was in the log.
Result<> StateMachine::tell(const ViewRow* was, const ViewRow* is) {
  ASSERT(was != nullptr || is != nullptr);
  const api::StoredName name = api::parse_storage_key(is != nullptr ? is->key : was->key);
  if (name.kind == nullptr) return {};
  if ((was != nullptr && !was->intact) || (is != nullptr && !is->intact)) return {};
  const api::ObjectRef before = TRY(object_in(*name.kind, was, vault_));
  const api::ObjectRef after = TRY(object_in(*name.kind, is, vault_));
  if (before && after && (before->uid() == after->uid() || bites(Tooth::kPodsKeyedByName))) {
    feeds_.notify({api::ChangeType::kModified, applied_, before, after});
    return {};
  }
  if (before) {
    api::ObjectRef last = TRY(api::make_object(*name.kind, std::string(before->text()), applied_));
    feeds_.notify({api::ChangeType::kDeleted, applied_, before, std::move(last)});
  }
  if (after) feeds_.notify({api::ChangeType::kAdded, applied_, {}, after});
  return {};
}

void StateMachine::begin_comparison(std::unique_ptr<Reader> old_reader, Memtable old_memtable) {
  if (feeds_.size() == 0) return;
  comparison_ = std::make_unique<SnapshotComparison>(std::move(old_reader), std::move(old_memtable),
                                                     View(memtable_, reader_, nullptr));
}

void StateMachine::continue_comparison() {
  if (comparison_ == nullptr) return;
  RowCursor& before = comparison_->before;
  RowCursor& after = comparison_->after;
  for (size_t bytes = 0; bytes < limits::kSliceBytes;) {
    const ViewRow* was = before.row();
    const ViewRow* is = after.row();
    if (was == nullptr && is == nullptr) return comparison_.reset();
    const bool gone = is == nullptr || (was != nullptr && was->key < is->key);
    const bool fresh = was == nullptr || (is != nullptr && is->key < was->key);
    const bool same = !gone && !fresh && was->version == is->version;
    if (!same) {
      const Result<> told = tell(fresh ? nullptr : was, gone ? nullptr : is);
      if (!told)
        LOG(kError, "store: cannot notify watchers of a change", kv("error", told.error().message));
    }
    bytes += (fresh ? 0 : size_of(*was)) + (gone ? 0 : size_of(*is));
    if (!fresh) before.next();
    if (!gone) after.next();
  }
}

}  // namespace coracle::store
