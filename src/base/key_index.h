// SPDX-License-Identifier: GPL-2.0-or-later
// A multimap from hashes to keys. A key is held once, however many hashes lead to it: an object may
// have hundreds of owners and a name of several KiB.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace coracle {

class KeyIndex {
 public:
  void add(std::span<const uint64_t> hashes, std::string key);
  void remove(std::span<const uint64_t> hashes, std::string key);
  std::vector<std::string_view> find(uint64_t hash) const;  // sorted; valid until the next change

 private:
  struct Entry {
    uint64_t hash;
    std::shared_ptr<const std::string> key;
    std::string_view text() const { return key ? *key : std::string_view(); }
    bool operator<(const Entry& other) const;
  };
  std::set<Entry> entries_;
};

}  // namespace coracle
