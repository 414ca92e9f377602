// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/relation_index.h"

#include <algorithm>

#include "api/key_codec.h"
#include "api/relations.h"
#include "base/bytes.h"

namespace coracle::store {
namespace {

constexpr size_t kGroupBytes = 7;
constexpr size_t kNameBytesMax = 253;

std::string group_prefix(api::Related group) {
  std::string prefix;
  api::encode_number(prefix, static_cast<uint64_t>(group), kGroupBytes);
  return prefix;
}

bool is_of_selectors(api::Related group) {
  return api::relation_of(group) == api::Relation::kSelector;
}

// All versions of a custom kind share their keys.
const api::Kind& stored_kind_of(const api::Kind& kind, std::string_view ns, std::string_view name) {
  const api::Kind* stored =
      kind.is_custom ? api::parse_storage_key(api::storage_key(kind, ns, name)).kind : nullptr;
  return stored == nullptr ? kind : *stored;
}

}  // namespace

std::string RelationIndex::entry_key(const api::Kind& kind,
                                     std::string_view ns,
                                     std::string_view name) const {
  std::string key;
  if (name.size() <= kNameBytesMax)
    api::encode_key(key, &stored_kind_of(kind, ns, name), ns, name);
  else  // No name has a slash.
    api::encode_key(
        key, &kind, ns,
        join({"/",
              std::to_string(static_cast<uint64_t>(api::related(api::Relation::kOwner, {name})))}));
  return key;
}

void RelationIndex::update(const api::Object* before, const api::Object* after) {
  using Groups = std::vector<api::Related>;
  const Groups was = before != nullptr ? api::relations_of(*before) : Groups();
  const Groups is = after != nullptr ? api::relations_of(*after) : Groups();
  if (was == is) return;
  const api::Object& object = after != nullptr ? *after : *before;
  const std::string key = entry_key(object.kind(), object.ns(), object.name());
  size_t& bytes = unpacked_bytes_[&stored_kind_of(object.kind(), object.ns(), object.name())];
  for (const api::Related group : was) {
    if (!std::ranges::binary_search(is, group) && entries_.erase(group_prefix(group) + key)) {
      bytes -= kGroupBytes + key.size();
      if (is_of_selectors(group)) --selectors_by_hash_[static_cast<uint8_t>(group)];
    }
  }
  for (const api::Related group : is) {
    if (!std::ranges::binary_search(was, group) && entries_.insert(group_prefix(group) + key)) {
      bytes += kGroupBytes + key.size();
      if (is_of_selectors(group)) ++selectors_by_hash_[static_cast<uint8_t>(group)];
    }
  }
  if (object.name().size() > kNameBytesMax) note_long_name(object, !is.empty());
}

const api::Kind* RelationIndex::largest_kind() const {
  const auto largest =
      std::ranges::max_element(unpacked_bytes_, {}, [](const auto& each) { return each.second; });
  return largest == unpacked_bytes_.end() ? nullptr : largest->first;
}

void RelationIndex::note_long_name(const api::Object& object, bool is_indexed) {
  const std::string key = entry_key(object.kind(), object.ns(), object.name());
  if (is_indexed && long_names_.emplace(key, object.name()).second)
    long_name_bytes_ += object.name().size();
  if (!is_indexed && long_names_.erase(key) > 0) long_name_bytes_ -= object.name().size();
}

void RelationIndex::list(api::Related group,
                         const api::Key* after,
                         api::KeyVisitor& visitor) const {
  if (is_of_selectors(group) && selectors_by_hash_[static_cast<uint8_t>(group)] == 0) return;
  const std::string prefix = group_prefix(group);
  const std::string first =
      after == nullptr ? prefix : prefix + entry_key(*after->kind, after->ns, after->name) + '\0';
  for (auto each = entries_.lower_bound(first); each && each->starts_with(prefix); each.next()) {
    const std::string_view encoded = std::string_view(*each).substr(kGroupBytes);
    api::Key key = api::decode_key(encoded);
    if (key.name.starts_with('/')) {
      const auto name = long_names_.find(encoded);
      if (name == long_names_.end()) continue;
      key.name = name->second;
    }
    if (key.kind->is_custom) key.kind = &stored_kind_of(*key.kind, key.ns, key.name);
    if (!visitor.visit(key)) return;
  }
}

}  // namespace coracle::store
