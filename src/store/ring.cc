// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/ring.h"

#include <algorithm>

#include "api/crd/custom_kinds.h"

namespace coracle::store {

void Ring::start(uint64_t version) {
  floor_ = version;
  first_ = end() + 1;
  changes_.clear();
  resources_.clear();
  bytes_ = 0;
}

size_t Ring::resource_of(const api::Kind& kind) {
  for (size_t i = 0; i < resources_.size(); ++i) {
    if (api::same_resource(*resources_[i].kind, kind)) return i;
  }
  resources_.push_back({&kind, api::storage_prefix(kind)});
  return resources_.size() - 1;
}

// The state before is counted only if no change in the ring already holds it as its state after.
void Ring::push(const api::Change& change, Mono now) {
  const size_t resource = resource_of(change.after->kind());
  size_t bytes = change.after->bytes();
  if (change.before && change.before->version() <= std::max(floor_, resources_[resource].floor))
    bytes += change.before->bytes();
  changes_.push_back({change, bytes, resource, now});
  resources_[resource].bytes += bytes;
  bytes_ += sizeof(Kept) + bytes;
  while (!changes_.empty()) {
    const Kept& front = changes_.front();
    const bool old = bytes_ > bounds_.bytes / 4 && now - front.at > bounds_.age_min;
    if (!front.change.after || old || changes_.size() > bounds_.changes) {
      pop_front();
    } else if (bytes_ > bounds_.bytes) {
      evict_from_largest();
    } else {
      break;
    }
  }
}

void Ring::evict(Kept& kept) {
  Resource& resource = resources_[kept.resource];
  resource.floor = kept.change.version;
  resource.bytes -= kept.bytes;
  bytes_ -= kept.bytes;
  kept.change.before = kept.change.after = {};
}

void Ring::evict_from_largest() {
  const auto largest = std::ranges::max_element(resources_, {}, &Resource::bytes);
  const auto resource = static_cast<size_t>(largest - resources_.begin());
  for (uint64_t& at = largest->oldest = std::max(largest->oldest, first_);; ++at) {
    Kept& kept = changes_[static_cast<size_t>(at - first_)];
    if (kept.resource == resource && kept.change.after) return evict(kept);
  }
}

void Ring::pop_front() {
  Kept& front = changes_.front();
  if (front.change.after) {
    floor_ = front.change.version;
    evict(front);
  }
  bytes_ -= sizeof(Kept);
  changes_.pop_front();
  first_++;
}

bool Ring::reaches(uint64_t version, std::string_view prefix) const {
  return version >= floor_ && std::ranges::none_of(resources_, [&](const Resource& resource) {
           return version < resource.floor &&
                  (prefix.starts_with(resource.prefix) || resource.prefix.starts_with(prefix));
         });
}

uint64_t Ring::sequence_after(uint64_t version) const {
  const auto first =
      std::partition_point(changes_.begin(), changes_.end(),
                           [version](const Kept& kept) { return kept.change.version <= version; });
  return first_ + static_cast<uint64_t>(first - changes_.begin());
}

RingRead Ring::read(Position& position, api::Change& change) const {
  if (!reaches(position.version, position.prefix)) return RingRead::kLost;
  for (position.sequence = std::max(position.sequence, first_); position.sequence < end();) {
    const Kept& kept = changes_[static_cast<size_t>(position.sequence++ - first_)];
    position.version = kept.change.version;
    if (!kept.change.after) continue;
    change = kept.change;
    return RingRead::kChange;
  }
  return RingRead::kEnd;
}

}  // namespace coracle::store
