// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/key_index.h"

namespace coracle {

bool KeyIndex::Entry::operator<(const Entry& other) const {
  return hash != other.hash ? hash < other.hash : text() < other.text();
}

void KeyIndex::add(std::span<const uint64_t> hashes, std::string key) {
  if (hashes.empty()) return;
  const auto shared = std::make_shared<const std::string>(std::move(key));
  for (const uint64_t hash : hashes)
    entries_.insert({hash, shared});
}

void KeyIndex::remove(std::span<const uint64_t> hashes, std::string key) {
  if (hashes.empty()) return;
  const auto shared = std::make_shared<const std::string>(std::move(key));
  for (const uint64_t hash : hashes)
    entries_.erase(Entry{hash, shared});
}

std::vector<std::string_view> KeyIndex::find(uint64_t hash) const {
  std::vector<std::string_view> keys;
  for (auto at = entries_.lower_bound({hash, nullptr}); at != entries_.end() && at->hash == hash;
       ++at)
    keys.push_back(at->text());
  return keys;
}

}  // namespace coracle
