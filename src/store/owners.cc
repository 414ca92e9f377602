// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/owners.h"

#include "api/skim.h"
#include "base/search.h"

namespace coracle::store {

// A cheap look before the text is parsed: most objects have no owner.
bool may_have_owners(std::string_view text) {
  return contains(text, "\"ownerReferences\":[{");
}

std::vector<std::string> owner_uids(const api::Object& object) {
  std::vector<std::string> uids;
  if (!may_have_owners(object.text())) return uids;
  json::Tree tree;
  const auto owners = tree.parse(api::skim_value(object.text(), {"metadata", "ownerReferences"}));
  if (!owners) return uids;
  for (const json::Node owner : *owners) {
    const std::string_view uid = owner["uid"].string();
    if (!uid.empty()) uids.emplace_back(uid);
  }
  return uids;
}

// FNV-1a: the same order on every run and machine.
uint64_t Owners::hash(std::string_view uid) {
  uint64_t value = 0xCBF29CE484222325u;
  for (char c : uid)
    value = (value ^ static_cast<uint8_t>(c)) * 0x100000001B3u;
  return value;
}

std::vector<uint64_t> Owners::hashes(const api::Object& object) {
  std::vector<uint64_t> all;
  for (const std::string& uid : owner_uids(object))
    all.push_back(hash(uid));
  return all;
}

void Owners::add(const api::Object& object, const std::string& key) {
  index_.add(hashes(object), key);
}

void Owners::remove(const api::Object& object, const std::string& key) {
  index_.remove(hashes(object), key);
}

std::vector<std::string> Owners::keys_of(std::string_view uid) const {
  const std::vector<std::string_view> keys = index_.find(hash(uid));
  return {keys.begin(), keys.end()};
}

}  // namespace coracle::store
