// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/packed_set.h"

#include <algorithm>
#include <cstdint>

namespace coracle {
namespace {

constexpr size_t kBlockBytesMax = 512;
constexpr size_t kBlockBytesMin = kBlockBytesMax / 4;
constexpr size_t kBlockStep = 64;      // by which a block's capacity changes
constexpr size_t kBlockOverhead = 48;  // of the allocator, and the mean of what is unused

void put_length(std::string& out, size_t length) {
  for (; length >= 0x80; length >>= 7)
    out += static_cast<char>(length | 0x80);
  out += static_cast<char>(length);
}

[[gnu::always_inline]] inline size_t take_length(std::string_view block, size_t& at) {
  size_t length = 0;
  for (unsigned shift = 0;; shift += 7) {
    const auto byte = static_cast<uint8_t>(block[at++]);
    length |= size_t{byte & 0x7Fu} << shift;
    if (byte < 0x80) return length;
  }
}

// Turns `text` from the entry before into the one at `at`, and returns where the next begins.
size_t read_entry(std::string_view block, size_t at, std::string& text) {
  text.resize(take_length(block, at));
  const size_t rest = take_length(block, at);
  text.append(block.substr(at, rest));
  return at + rest;
}

size_t shared_length(std::string_view a, std::string_view b) {
  return static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

void write_entry(std::string& out, size_t shared, std::string_view rest) {
  put_length(out, shared);
  put_length(out, rest.size());
  out += rest;
}

// Given that they share `shared` bytes and no more.
bool is_less(std::string_view a, std::string_view b, size_t shared) {
  return shared < b.size() &&
         (shared == a.size() || static_cast<uint8_t>(a[shared]) < static_cast<uint8_t>(b[shared]));
}

bool begins_after(std::string_view text, std::string_view block) {
  size_t at = 1;
  const size_t length = take_length(block, at);
  const std::string_view first(block.data() + at, length);
  return is_less(text, first, shared_length(text, first));
}

// The first entry of a block that is not less than a text; `begin` is the block's size if none is.
struct BlockPlace {
  size_t begin = 0;
  size_t end = 0;
  size_t shared_before = 0;  // by the text and the entry before this one
  size_t shared = 0;         // by the text and this entry
  std::string_view rest;     // of this entry, after that
  bool is_equal = false;
};

// It unpacks no entry. One that shares more with its predecessor than the text does is still less.
BlockPlace find_place(std::string_view block, std::string_view text) {
  size_t matched = 0;
  for (size_t at = 0; at < block.size();) {
    const size_t begin = at;
    const size_t inherited = take_length(block, at);
    const size_t length = take_length(block, at);
    const std::string_view rest(block.data() + at, length);
    at += length;
    if (inherited > matched) continue;
    const std::string_view wanted = text.substr(inherited);
    const size_t more = shared_length(rest, wanted);
    if (!is_less(rest, wanted, more))
      return {begin,
              at,
              matched,
              inherited + more,
              rest.substr(more),
              more == length && more == wanted.size()};
    matched = inherited + more;
  }
  return {block.size(), block.size(), matched, 0, {}, false};
}

}  // namespace

PackedSet::Cursor::Cursor(const std::vector<std::string>& blocks, size_t block)
    : blocks_(&blocks),
      block_(block) {
  read();
}

void PackedSet::Cursor::read() {
  if (*this) end_ = read_entry((*blocks_)[block_], begin_, text_);
}

void PackedSet::Cursor::next() {
  begin_ = end_;
  if (begin_ == (*blocks_)[block_].size()) {
    ++block_;
    begin_ = 0;
  }
  read();
}

size_t PackedSet::block_of(std::string_view text) const {
  const auto above = std::upper_bound(blocks_.begin(), blocks_.end(), text, begins_after);
  return above == blocks_.begin() ? 0 : static_cast<size_t>(above - blocks_.begin()) - 1;
}

PackedSet::Cursor PackedSet::lower_bound(std::string_view text) const {
  const size_t block = block_of(text);
  if (blocks_.empty()) return {blocks_, block};
  const BlockPlace place = find_place(blocks_[block], text);
  if (place.begin == blocks_[block].size()) return {blocks_, block + 1};
  Cursor cursor(blocks_, blocks_.size());
  cursor.block_ = block;
  cursor.begin_ = place.begin;
  cursor.end_ = place.end;
  cursor.text_.reserve(place.shared + place.rest.size());
  cursor.text_.append(text.substr(0, place.shared)).append(place.rest);
  return cursor;
}

bool PackedSet::contains(std::string_view text) const {
  return !blocks_.empty() && find_place(blocks_[block_of(text)], text).is_equal;
}

std::optional<std::string> PackedSet::find_after(std::string_view prefix) const {
  const Cursor cursor = lower_bound(prefix);
  if (!cursor || !cursor->starts_with(prefix)) return std::nullopt;
  return cursor->substr(prefix.size());
}

void PackedSet::erase_with_prefix(std::string_view prefix) {
  while (const std::optional<std::string> rest = find_after(prefix))
    erase(std::string(prefix) + *rest);
}

bool PackedSet::insert(std::string_view text) {
  const size_t block = block_of(text);
  if (blocks_.empty()) blocks_.emplace_back();
  const BlockPlace place = find_place(blocks_[block], text);
  if (place.is_equal) return false;
  std::string entries;
  write_entry(entries, place.shared_before, text.substr(place.shared_before));
  if (place.begin < blocks_[block].size()) write_entry(entries, place.shared, place.rest);
  splice(block, place.begin, place.end, entries);
  ++size_;
  if (blocks_[block].size() > kBlockBytesMax) split(block);
  return true;
}

bool PackedSet::erase(std::string_view text) {
  if (blocks_.empty()) return false;
  const size_t block = block_of(text);
  BlockPlace place = find_place(blocks_[block], text);
  if (!place.is_equal) return false;
  std::string entries;
  if (place.end < blocks_[block].size()) {
    std::string next(text);
    place.end = read_entry(blocks_[block], place.end, next);
    const size_t shared = std::min(place.shared_before, shared_length(text, next));
    write_entry(entries, shared, std::string_view(next).substr(shared));
  }
  splice(block, place.begin, place.end, entries);
  --size_;
  if (blocks_[block].empty())
    blocks_.erase(blocks_.begin() + static_cast<ptrdiff_t>(block));
  else if (blocks_[block].size() < kBlockBytesMin && block + 1 < blocks_.size())
    merge_with_next(block);
  if (blocks_.size() * 4 < blocks_.capacity())
    blocks_ = decltype(blocks_)(std::make_move_iterator(blocks_.begin()),
                                std::make_move_iterator(blocks_.end()));
  return true;
}

// A std::string would double its capacity, and never give any back.
void PackedSet::splice(size_t block, size_t begin, size_t end, std::string_view entries) {
  std::string& bytes = blocks_[block];
  const size_t size = bytes.size() - (end - begin) + entries.size();
  block_bytes_ = block_bytes_ - bytes.size() + size;
  if (size <= bytes.capacity() && bytes.capacity() - size < 2 * kBlockStep) {
    bytes.replace(begin, end - begin, entries);
    return;
  }
  std::string resized;
  resized.reserve(size + kBlockStep);
  resized.append(bytes, 0, begin).append(entries).append(bytes, end);
  bytes.swap(resized);
}

void PackedSet::split(size_t block) {
  const std::string_view bytes = blocks_[block];
  std::string text;
  size_t begin = 0;
  size_t end = read_entry(bytes, 0, text);
  while (end < bytes.size() && begin < bytes.size() / 2) {
    begin = end;
    end = read_entry(bytes, begin, text);
  }
  if (begin == 0) return;
  std::string second;
  write_entry(second, 0, text);
  second += bytes.substr(end);
  splice(block, begin, bytes.size(), {});
  blocks_.emplace(blocks_.begin() + static_cast<ptrdiff_t>(block) + 1);
  splice(block + 1, 0, 0, second);
}

// An entry that shares nothing is valid anywhere in a block.
void PackedSet::merge_with_next(size_t block) {
  const auto next = blocks_.begin() + static_cast<ptrdiff_t>(block) + 1;
  const size_t size = blocks_[block].size();
  if (size + next->size() > kBlockBytesMax) return;
  splice(block, size, size, *next);
  block_bytes_ -= next->size();
  blocks_.erase(next);
}

size_t PackedSet::bytes() const {
  return block_bytes_ + blocks_.size() * kBlockOverhead + blocks_.capacity() * sizeof(std::string);
}

}  // namespace coracle
