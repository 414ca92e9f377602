// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/cache.h"

#include <algorithm>
#include <utility>

namespace coracle::client {

const Cache::Entry* Cache::find(const api::Kind& kind,
                                std::string_view ns,
                                std::string_view name) const {
  const auto found = objects_.find(api::storage_key(kind, ns, name));
  return found == objects_.end() ? nullptr : &found->second;
}

api::ObjectRef Cache::get(const api::Kind& kind, std::string_view ns, std::string_view name) const {
  const Entry* entry = find(kind, ns, name);
  return entry == nullptr ? api::ObjectRef() : entry->object;
}

void Cache::list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const {
  visit(ns.empty() ? api::storage_prefix(kind) : api::storage_key(kind, ns, {}), {}, visitor);
}

void Cache::list_after(const api::Kind& kind,
                       const std::string& after,
                       api::Visitor& visitor) const {
  visit(api::storage_prefix(kind), after, visitor);
}

void Cache::visit(const std::string& prefix,
                  const std::string& after,
                  api::Visitor& visitor) const {
  auto at = objects_.upper_bound(std::max(prefix, after));
  for (; at != objects_.end() && at->first.starts_with(prefix); ++at) {
    const api::ObjectRef held = at->second.object;
    if (!visitor.visit(held)) return;
  }
}

std::optional<api::Change> Cache::put(const api::ObjectRef& object) {
  version_ = std::max(version_, object->version());
  Entry& entry = objects_[object->key()];
  api::ObjectRef& slot = entry.object;
  if (std::exchange(entry.is_doubted, false)) {
    if (slot->version() == object->version() && slot->text() == object->text()) return std::nullopt;
  } else if (slot && slot->version() >= object->version()) {
    return std::nullopt;
  }
  const auto type = slot ? api::ChangeType::kModified : api::ChangeType::kAdded;
  api::Change change{type, object->version(), slot, object};
  count_bytes(object, slot);
  slot = object;
  return change;
}

std::optional<api::Change> Cache::remove_replaced(const api::Object& successor) {
  const Entry* held = find(successor.kind(), successor.ns(), successor.name());
  if (held == nullptr || held->object->uid() == successor.uid()) return std::nullopt;
  if (!held->is_doubted && held->object->version() >= successor.version()) return std::nullopt;
  return remove(api::key_of(successor), successor.version());
}

std::optional<api::Change> Cache::remove(const api::Key& key, uint64_t version) {
  version_ = std::max(version_, version);
  const auto found = objects_.find(api::storage_key(*key.kind, key.ns, key.name));
  if (found == objects_.end()) return std::nullopt;
  const auto& [object, is_doubted] = found->second;
  if (version > 0 && object->version() > version && !is_doubted) return std::nullopt;
  api::Change change{api::ChangeType::kDeleted, std::max(version, object->version()), object,
                     object};
  count_bytes({}, object);
  objects_.erase(found);
  return change;
}

void Cache::count_bytes(const api::ObjectRef& added, const api::ObjectRef& removed) {
  bytes_ += added ? added->bytes() : 0;
  bytes_ -= removed ? removed->bytes() : 0;
  if (shares_ != nullptr)
    shares_->set_used(budget::Component::kObjects, bytes_ + deferred_pods_.bytes());
}

void Cache::doubt(const api::Key& key) {
  const auto found = objects_.find(api::storage_key(*key.kind, key.ns, key.name));
  if (found != objects_.end()) found->second.is_doubted = true;
}

void Cache::doubt_all() {
  for (auto& [key, entry] : objects_)
    entry.is_doubted = true;
}

}  // namespace coracle::client
