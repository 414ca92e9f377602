// SPDX-License-Identifier: GPL-2.0-or-later
// An ordered set of byte strings that takes little more memory than the bytes in which each string
// differs from the one before. A std::set takes about 100 bytes more for each.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coracle {

class PackedSet {
 public:
  // Any change of the set makes it invalid.
  class Cursor {
   public:
    explicit operator bool() const { return block_ < blocks_->size(); }
    const std::string& operator*() const { return text_; }
    const std::string* operator->() const { return &text_; }
    void next();

   private:
    friend class PackedSet;
    Cursor(const std::vector<std::string>& blocks, size_t block);
    void read();

    const std::vector<std::string>* blocks_;
    size_t block_;
    size_t begin_ = 0;  // of the present entry in its block
    size_t end_ = 0;
    std::string text_;
  };

  bool insert(std::string_view text);  // false: it was there
  bool erase(std::string_view text);   // false: it was not
  bool contains(std::string_view text) const;
  Cursor lower_bound(std::string_view text) const;
  // The rest of the first string that begins with `prefix`. That makes the set a map.
  std::optional<std::string> find_after(std::string_view prefix) const;
  void erase_with_prefix(std::string_view prefix);

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  size_t bytes() const;  // of memory

 private:
  size_t block_of(std::string_view text) const;
  void splice(size_t block, size_t begin, size_t end, std::string_view entries);
  void split(size_t block);
  void merge_with_next(size_t block);

  // Each entry is two varints, the lengths of the shared prefix and of the rest, and that rest. The
  // first entry of a block shares nothing. No block is empty.
  std::vector<std::string> blocks_;
  size_t size_ = 0;
  size_t block_bytes_ = 0;
};

}  // namespace coracle
