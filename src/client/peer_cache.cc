// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/peer_cache.h"

#include <algorithm>

#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::client {
namespace {

constexpr std::string_view kGap = "\n";  // Compact JSON has none, and it sorts before any name.

std::string peer_key(std::string_view ns, std::string_view name) {
  return join({ns, kGap, name, kGap});
}

std::string_view take_field(std::string_view& text) {
  const std::string_view field = text.substr(0, text.find(kGap[0]));
  text.remove_prefix(std::min(text.size(), field.size() + 1));
  return field;
}

}  // namespace

const PeerCache::Entries& PeerCache::entries_of(const api::Kind& kind) const {
  return &kind == &api::kPod ? pods_ : namespaces_;
}

PeerCache::Entries& PeerCache::entries_of(const api::Kind& kind) {
  return &kind == &api::kPod ? pods_ : namespaces_;
}

size_t PeerCache::lower_bound(const Entries& entries, std::string_view key) {
  const auto is_before = [key](const Entry& each) { return each.values < key; };
  return static_cast<size_t>(std::partition_point(entries.begin(), entries.end(), is_before) -
                             entries.begin());
}

// The first gap is for the name, which the key has already.
PeerCache::Entry PeerCache::entry_of(const api::Object& view) {
  const std::string_view text = view.text();
  std::string values = join({view.ns(), kGap});
  std::string pattern;
  const char* copied = text.data();
  for (const std::string_view value :
       {view.name(), view.uid(), api::node_of(view), api::skim_value(text, {"status", "podIPs"})}) {
    if (value.empty() || value.data() < copied) continue;
    pattern.append(copied, value.data()).append(kGap);
    values.append(value).append(kGap);
    copied = value.data() + value.size();
  }
  pattern.append(copied, text.data() + text.size());
  const Patterns::iterator shared = patterns_.try_emplace(pattern).first;
  ++shared->second;
  return {values, shared};  // The copy has no spare capacity.
}

api::ObjectRef PeerCache::object_of(const api::Kind& kind, const Entry& entry) const {
  std::string_view pattern = entry.pattern->first;
  std::string_view values = entry.values;
  take_field(values);
  std::string text;
  text.reserve(pattern.size() + values.size());
  while (!pattern.empty())
    text.append(take_field(pattern)).append(take_field(values));
  return api::make_object(kind, std::move(text), version_).value();
}

void PeerCache::release(const Entry& entry) {
  if (--entry.pattern->second == 0) patterns_.erase(entry.pattern);
}

api::ObjectRef PeerCache::get(const api::Kind& kind,
                              std::string_view ns,
                              std::string_view name) const {
  const Entries& entries = entries_of(kind);
  const std::string key = peer_key(ns, name);
  const size_t at = lower_bound(entries, key);
  return at < entries.size() && entries[at].values.starts_with(key) ? object_of(kind, entries[at])
                                                                    : api::ObjectRef();
}

void PeerCache::list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const {
  const std::string prefix = ns.empty() ? "" : join({ns, kGap});
  for (const Entry& each : entries_of(kind)) {
    if (each.values.starts_with(prefix) && !visitor.visit(object_of(kind, each))) return;
  }
}

std::optional<api::Change> PeerCache::put(const api::ObjectRef& view) {
  version_ = view->version();  // not the highest, since the servers may have been restored
  Entries& entries = entries_of(view->kind());
  const std::string key = peer_key(view->ns(), view->name());
  const auto at = entries.begin() + static_cast<ptrdiff_t>(lower_bound(entries, key));
  if (at == entries.end() || !at->values.starts_with(key)) {
    entries.insert(at, entry_of(*view));
    return api::Change{api::ChangeType::kAdded, view->version(), {}, view};
  }
  api::ObjectRef before = object_of(view->kind(), *at);
  at->is_confirmed = true;
  if (before->text() == view->text()) return std::nullopt;
  release(std::exchange(*at, entry_of(*view)));
  return api::Change{api::ChangeType::kModified, view->version(), std::move(before), view};
}

std::optional<api::Change> PeerCache::remove(const api::Key& key) {
  const api::ObjectRef last = get(*key.kind, key.ns, key.name);
  if (!last) return std::nullopt;
  Entries& entries = entries_of(*key.kind);
  const auto at =
      entries.begin() + static_cast<ptrdiff_t>(lower_bound(entries, peer_key(key.ns, key.name)));
  release(*at);
  entries.erase(at);
  return api::Change{api::ChangeType::kDeleted, last->version(), last, last};
}

void PeerCache::set_confirmed(const api::Kind& kind, bool is_confirmed) {
  for (Entry& each : entries_of(kind))
    each.is_confirmed = is_confirmed;
}

void PeerCache::confirm(const api::Object& view) {
  Entries& entries = entries_of(view.kind());
  const std::string key = peer_key(view.ns(), view.name());
  const size_t at = lower_bound(entries, key);
  if (at < entries.size() && entries[at].values.starts_with(key)) entries[at].is_confirmed = true;
}

std::vector<api::Key> PeerCache::unconfirmed(const api::Kind& kind) const {
  std::vector<api::Key> keys;
  for (const Entry& each : entries_of(kind)) {
    if (each.is_confirmed) continue;
    std::string_view values = each.values;
    keys.push_back({&kind, std::string(take_field(values)), std::string(take_field(values))});
  }
  return keys;
}

}  // namespace coracle::client
