// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/views/view_table.h"

#include "api/network/agent_link.h"
#include "api/pod/network_view.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kRemovalsMin = 256;  // are remembered, and a quarter as many as there are entries

size_t bytes_of(const ViewTable::Entry& entry) {
  constexpr size_t kMapNodeBytes = 128;
  return sizeof entry + kMapNodeBytes + entry.key.size() + entry.view.size();
}

}  // namespace

// Empty if agents do not need the object.
std::string ViewTable::view_of(std::string_view text) const {
  if (text.empty()) return {};
  if (&kind_ == &api::kNode) return api::node_view(text);
  if (&kind_ == &api::kEndpointSlice) return api::slice_view(text);
  std::string view = api::network_view(kind_, text);
  if (!api::is_policy_peer(kind_, view)) view.clear();
  return view;
}

bool ViewTable::update(std::string_view key, std::string_view text, uint64_t version) {
  const auto found = versions_.find(key);
  if (found != versions_.end() && found->second >= version) return false;
  const Entry* known = found == versions_.end() ? nullptr : &entries_.find(found->second)->second;
  const std::string view = view_of(text);
  // Agents take a slice's view for the whole object, whose digest covers the version.
  const bool is_versioned = &kind_ == &api::kEndpointSlice;
  if (known == nullptr || known->is_removed ? view.empty() : known->view == view && !is_versioned)
    return false;

  Entry entry = known == nullptr ? Entry{std::string(key), {}} : take(found->second);
  entry.is_removed = view.empty();
  if (entry.is_removed) {
    removals_.insert(version);
    entry.digest = 0;
  } else {
    entry.view = std::string(view);  // without spare capacity
    entry.digest = api::object_digest(view, is_versioned ? version : 0);
  }
  checksum_ += entry.digest;
  bytes_ += bytes_of(entry);
  versions_[entries_.emplace(version, std::move(entry)).first->second.key] = version;

  while (removals_.size() > kRemovalsMin + entries_.size() / 4)
    forget_removals(*removals_.begin());
  return true;
}

void ViewTable::forget_removals(uint64_t through) {
  while (!removals_.empty() && *removals_.begin() <= through) {
    mark_compacted(*removals_.begin());
    take(*removals_.begin());
  }
}

ViewTable::Entry ViewTable::take(uint64_t version) {
  const auto found = entries_.find(version);
  versions_.erase(found->second.key);
  removals_.erase(version);
  Entry entry = std::move(found->second);
  entries_.erase(found);
  checksum_ -= entry.digest;
  bytes_ -= bytes_of(entry);
  return entry;
}

}  // namespace coracle::apiserver
