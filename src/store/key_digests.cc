// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/key_digests.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace coracle::store {

namespace {

constexpr const char* kAfterAllKeys = "\xff";

Error index_disagrees(std::string_view near) {
  return database_damaged(join({"its index has lost or changed a key near ", near}));
}

}  // namespace

// Receives the keys of one range from the index, and merges those of the memtable into them.
class KeyDigests::RangeScan final : public KeySink {
 public:
  RangeScan(const KeyDigests& digests, size_t index, Interval interval) : wanted_(interval) {
    const Range& range = digests.ranges_[index];
    if (range.digest.count > 2 * digests.keys_per_range_) split_after_ = digests.keys_per_range_;
    digests.memtable_.for_each(range.after, digests.end_of(index),
                               [this](const std::string& key, const MemoryRow& row) {
                                 pending_.emplace_back(key, static_cast<bool>(row.stored.object));
                                 return true;
                               });
    parts.push_back({range.after, {}});
  }

  void on_key(std::string_view key, int64_t) override {
    take_pending_before(key);
    if (next_ == pending_.size() || pending_[next_].first != key) take(key);
  }
  void finish() { take_pending_before(kAfterAllKeys); }

  KeyDigest all;
  KeyDigest wanted;
  std::vector<Range> parts;  // into which the range is split

 private:
  void take_pending_before(std::string_view key) {
    for (; next_ < pending_.size() && pending_[next_].first < key; ++next_) {
      if (pending_[next_].second) take(pending_[next_].first);
    }
  }
  void take(std::string_view key) {
    KeyDigest one;
    one.add(key);
    all += one;
    if (key >= wanted_.first && key < wanted_.end) wanted += one;
    parts.back().digest += one;
    if (parts.back().digest.count == split_after_) parts.push_back({std::string(key), {}});
  }

  Interval wanted_;
  uint64_t split_after_ = 0;
  std::vector<std::pair<std::string_view, bool>> pending_;  // key, and whether it exists
  size_t next_ = 0;
};

std::string KeyDigest::witness(uint64_t applied) const {
  std::string bytes;
  for (const uint64_t number : {applied, count, sum})
    put_u64(bytes, number);
  return bytes;
}

Result<> KeyDigests::load(ReadSlices& slices, uint64_t applied) {
  struct Scan final : KeySink {
    Scan(KeyDigests* into, ReadSlices& reads) : digests(into), slices(reads) {}
    void on_key(std::string_view key, int64_t) override {
      slices.count_read();
      all.add(key);
      if (digests == nullptr) return;
      Range& last = digests->ranges_.back();
      last.digest.add(key);
      if (last.digest.count >= digests->keys_per_range_ && key > last.after) {
        digests->append({std::string(key), {}});
        digests->merge_if_large();
      }
    }
    KeyDigests* digests;
    ReadSlices& slices;
    KeyDigest all;
  };
  ranges_.clear();
  bytes_ = 0;
  append({});
  Scan index(this, slices);
  TRY(reader_.scan_index({}, kAfterAllKeys, index));
  if (TRY(reader_.keys_witness()) == index.all.witness(applied)) return {};
  Scan table(nullptr, slices);
  TRY(reader_.scan_table_keys(table));
  if (index.all == table.all) return {};
  return database_damaged("its index and its table have different keys");
}

void KeyDigests::on_deleted(std::string_view key) {
  KeyDigest& digest = ranges_[index_of(key)].digest;
  digest.count -= 1;
  digest.sum -= crc32c(key);
}

// The scan may find what the lookup has missed, if a damaged inner page has led that astray.
Result<> KeyDigests::confirm_absent(std::string_view key) {
  const KeyDigest found = TRY(read_range(index_of(key), {key, join({key, {"\0", 1}})}));
  merge_if_large();
  return found.count == 0 ? Result<>() : index_disagrees(key);
}

Result<> KeyDigests::confirm(const std::string& after,
                             const std::string& end,
                             const KeyDigest& found) {
  const std::string first = after + '\0';
  KeyDigest expected;
  // From the last range to the first, because reading one may split it.
  for (size_t index = index_of(end) + 1; index-- > 0;) {
    const std::string range_end = end_of(index);
    if (range_end <= first) break;
    if (ranges_[index].after >= after && range_end <= end)
      expected += ranges_[index].digest;
    else
      expected += TRY(read_range(index, {first, end}));
  }
  merge_if_large();
  return expected == found ? Result<>() : index_disagrees(after);
}

KeyDigest KeyDigests::total() const {
  KeyDigest all;
  for (const Range& range : ranges_)
    all += range.digest;
  return all;
}

size_t KeyDigests::index_of(std::string_view key) const {
  const auto next = std::partition_point(ranges_.begin() + 1, ranges_.end(),
                                         [key](const Range& range) { return range.after < key; });
  return static_cast<size_t>(next - ranges_.begin()) - 1;
}

std::string KeyDigests::end_of(size_t index) const {
  return index + 1 < ranges_.size() ? ranges_[index + 1].after + '\0' : kAfterAllKeys;
}

Result<KeyDigest> KeyDigests::read_range(size_t index, Interval wanted) {
  RangeScan scan(*this, index, wanted);
  TRY(reader_.scan_index(ranges_[index].after, end_of(index), scan));
  scan.finish();
  if (scan.all != ranges_[index].digest) return index_disagrees(wanted.first);
  if (scan.parts.size() > 1 && scan.parts.back().digest.count == 0) scan.parts.pop_back();
  ranges_[index].digest = scan.parts.front().digest;
  for (auto part = scan.parts.begin() + 1; part != scan.parts.end(); ++part)
    bytes_ += sizeof(Range) + part->after.size();
  ranges_.insert(ranges_.begin() + static_cast<ptrdiff_t>(index) + 1,
                 std::make_move_iterator(scan.parts.begin() + 1),
                 std::make_move_iterator(scan.parts.end()));
  return scan.wanted;
}

void KeyDigests::append(Range range) {
  bytes_ += sizeof(Range) + range.after.size();
  ranges_.push_back(std::move(range));
}

// The first round only drops the ranges that deletions have emptied.
void KeyDigests::merge_if_large() {
  if (bytes_ <= kBytesMax) return;
  for (;; keys_per_range_ *= 2) {
    bytes_ = 0;
    for (Range& range : std::exchange(ranges_, {})) {
      if (!ranges_.empty() && ranges_.back().digest.count + range.digest.count <= keys_per_range_)
        ranges_.back().digest += range.digest;
      else
        append(std::move(range));
    }
    if (bytes_ <= kBytesMax / 4 * 3) return;
  }
}

}  // namespace coracle::store
