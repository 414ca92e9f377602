// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/ring.h"

#include <algorithm>
#include <utility>

#include "api/crd/custom_kinds.h"

namespace coracle::store {

namespace {

bool overlap(std::string_view prefix, std::string_view other) {
  return prefix.starts_with(other) || other.starts_with(prefix);
}

}  // namespace

void Ring::start(uint64_t version) {
  floor_ = version;
  first_ = end() + 1;
  changes_.clear();
  resources_.clear();
  bytes_ = recent_bytes_ = large_bytes_ = peak_bytes_ = 0;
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
  changes_.push_back({change, bytes, static_cast<uint32_t>(resource), true, now});
  resources_[resource].bytes += bytes;
  bytes_ += sizeof(Kept) + bytes;
  if (bytes > bounds_.recent_change_bytes) {
    resources_[resource].large_bytes += bytes;
    large_bytes_ += bytes;
  } else {
    resources_[resource].recent_bytes += bytes;
    recent_bytes_ += bytes;
  }
  trim(now);
}

void Ring::trim(Mono now) {
  for (first_recent_ = std::max(first_recent_, first_); first_recent_ < end(); ++first_recent_) {
    Kept& kept = changes_[static_cast<size_t>(first_recent_ - first_)];
    if (now - kept.at <= bounds_.recent_age) break;
    end_recent(kept);
  }
  const auto other_bytes = [this](const Resource& resource) {
    const size_t spared = large_bytes_ <= bounds_.large_bytes ? resource.large_bytes : 0;
    return std::pair(resource.bytes - resource.recent_bytes - spared, resource.bytes);
  };
  const auto recent_weight = [this, now](Resource& resource) -> uint64_t {
    if (resource.recent_bytes == 0) return 0;
    const Duration age = std::min(now - oldest_of(resource).at, bounds_.recent_age);
    return uint64_t{resource.recent_bytes} * static_cast<uint64_t>(1 + age.ms());
  };
  while (!changes_.empty()) {
    const Kept& front = changes_.front();
    const bool old = bytes_ > bounds_.bytes / 4 && now - front.at > bounds_.age_min;
    if (!front.change.after || old || changes_.size() > bounds_.changes) {
      pop_front();
    } else if (bytes_ - recent_bytes_ >
               bounds_.bytes + std::min(large_bytes_, bounds_.large_bytes)) {
      evict(oldest_of(*std::ranges::max_element(resources_, {}, other_bytes)));
    } else if (recent_bytes_ > bounds_.recent_bytes) {
      evict(oldest_of(*std::ranges::max_element(resources_, {}, recent_weight)));
    } else {
      break;
    }
  }
  peak_bytes_ = std::max(peak_bytes_, bytes_);
  const bool is_quiet =
      recent_bytes_ + std::min(large_bytes_, bounds_.large_bytes) < bounds_.bytes / 16;
  if (is_quiet && peak_bytes_ > bytes_ + bounds_.bytes / 2) {
    compact();
    peak_bytes_ = bytes_;
  }
}

// What remains of a burst is spread over the heap that the burst needed, and keeps several times
// its size resident. All of it is freed before it is allocated again, or it would go into the gaps.
void Ring::compact() {
  struct Saved {
    const api::Kind* kind;
    uint64_t version;
    size_t length;
  };
  std::vector<Kept> all(std::make_move_iterator(changes_.begin()),
                        std::make_move_iterator(changes_.end()));
  std::deque<Kept>().swap(changes_);
  std::vector<std::pair<const api::Object*, api::ObjectRef*>> uses;
  for (Kept& kept : all) {
    for (api::ObjectRef* use : {&kept.change.before, &kept.change.after}) {
      if (*use && !(*use)->kind().is_custom) uses.emplace_back(&**use, use);
    }
  }
  std::ranges::sort(uses);  // changes share objects
  std::vector<Saved> saved;
  std::string texts;
  texts.reserve(bytes_);
  for (size_t i = 0; i < uses.size(); ++i) {
    if (const api::Object* object = uses[i].first; i == 0 || object != uses[i - 1].first) {
      saved.push_back({&object->kind(), object->version(), object->text().size()});
      texts += object->text();
    }
    *uses[i].second = {};
  }
  api::ObjectRef copy;
  for (size_t i = 0, next = 0, at = 0; i < uses.size(); ++i) {
    if (i == 0 || uses[i].first != uses[i - 1].first) {
      const Saved& object = saved[next++];
      copy =
          api::make_object(*object.kind, texts.substr(at, object.length), object.version).value();
      at += object.length;
    }
    *uses[i].second = copy;
  }
  changes_.assign(std::make_move_iterator(all.begin()), std::make_move_iterator(all.end()));
}

void Ring::end_recent(Kept& kept) {
  if (!std::exchange(kept.recent, false)) return;
  const bool is_large = kept.bytes > bounds_.recent_change_bytes;
  Resource& resource = resources_[kept.resource];
  (is_large ? resource.large_bytes : resource.recent_bytes) -= kept.bytes;
  (is_large ? large_bytes_ : recent_bytes_) -= kept.bytes;
}

void Ring::evict(Kept& kept) {
  end_recent(kept);
  Resource& resource = resources_[kept.resource];
  resource.floor = kept.change.version;
  resource.bytes -= kept.bytes;
  bytes_ -= kept.bytes;
  kept.change.before = kept.change.after = {};
}

Ring::Kept& Ring::oldest_of(Resource& resource) {
  const auto index = static_cast<size_t>(&resource - resources_.data());
  for (uint64_t& at = resource.oldest = std::max(resource.oldest, first_);; ++at) {
    Kept& kept = changes_[static_cast<size_t>(at - first_)];
    if (kept.resource == index && kept.change.after) return kept;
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
           return version < resource.floor && overlap(prefix, resource.prefix);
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
    if (!kept.change.after || !overlap(position.prefix, resources_[kept.resource].prefix)) continue;
    change = kept.change;
    return RingRead::kChange;
  }
  return RingRead::kEnd;
}

}  // namespace coracle::store
