// SPDX-License-Identifier: GPL-2.0-or-later
// Compares the state before a snapshot with the state after it, in key order and a piece at a time.
#pragma once

#include <memory>
#include <string>

#include "store/disk/database.h"
#include "store/memtable.h"
#include "store/view.h"

namespace coracle::store {

// The rows of a view one after another.
class RowCursor {
 public:
  explicit RowCursor(const View& view) : view_(view) {}
  // Null at the end, or when it cannot be read any further.
  const ViewRow* row();
  void next() { at_++; }

 private:
  View view_;
  std::string after_ = "/";  // All keys start with it.
  Chunk chunk_;
  size_t at_ = 0;
};

// Both cursors show rows as they are stored. The new state must not change meanwhile.
struct SnapshotComparison {
  SnapshotComparison(std::unique_ptr<Reader> reader, Memtable memtable, const View& now)
      : old_reader(std::move(reader)),
        old_memtable(std::move(memtable)),
        before(View(old_memtable, *old_reader, nullptr)),
        after(now) {}

  std::unique_ptr<Reader> old_reader;
  Memtable old_memtable;
  RowCursor before;
  RowCursor after;
};

}  // namespace coracle::store
