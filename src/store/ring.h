// SPDX-License-Identifier: GPL-2.0-or-later
// The last changes in order, for watchers and for lists at a version. Bounded by bytes and by
// count; beyond a quarter of the bytes also by age. A change is named by its sequence number, which
// only grows.
//
// When the bytes run out, the resource that holds most of them loses its oldest change, so that a
// few large objects do not cost other resources their history.
//
// Recent changes of small objects have a separate, larger bound. Clients list, work for some
// seconds and then watch from the list's version; one rollout writes the usual bound in that time.
// At this bound a resource's bytes are weighted by the age of its oldest change: a new burst
// displaces the earlier bursts of other resources, but not the few changes of a quiet one.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/limits.h"
#include "base/time.h"
#include "store/store.h"

namespace coracle::store {

class Ring {
 public:
  struct Bounds {
    size_t bytes = limits::kRingBytesMax;
    size_t changes = limits::kRingChangesMax;
    Duration age_min = limits::kRingAgeMin;
    Duration recent_age = seconds(45);  // so that a burst's memory is free again within a minute
    size_t recent_bytes = size_t{6} * 1024 * 1024;
    size_t recent_change_bytes = size_t{48} * 1024;  // of a small object
    size_t large_bytes = 0;  // what recent changes of larger objects may add to `bytes`
  };
  explicit Ring(Bounds bounds) : bounds_(bounds) {}

  // Everything after `version` will be here, nothing before: who read here has lost the thread.
  void start(uint64_t version);
  void push(const api::Change& change, Mono now);
  void trim(Mono now);  // applies the bounds; push() does so too

  // History reaches back to `version`: all later changes of keys below `prefix` are here.
  bool reaches(uint64_t version, std::string_view prefix) const;
  uint64_t sequence_after(uint64_t version) const;  // of the first change after it
  RingRead read(Position& position, api::Change& change) const;
  size_t bytes() const { return bytes_; }

 private:
  struct Kept {
    api::Change change;  // only its version once it has been evicted
    size_t bytes;        // of its objects
    uint32_t resource;   // in resources_
    bool recent;         // counted in recent_bytes_ or large_bytes_
    Mono at;
  };
  struct Resource {
    const api::Kind* kind = nullptr;
    std::string prefix;
    size_t bytes = 0;
    size_t recent_bytes = 0;  // part of `bytes`
    size_t large_bytes = 0;   // another part
    uint64_t floor = 0;       // the version of its newest evicted change
    uint64_t oldest = 0;      // none of its changes has a lower sequence number
  };
  uint64_t end() const { return first_ + changes_.size(); }
  size_t resource_of(const api::Kind& kind);
  void evict(Kept& kept);
  void end_recent(Kept& kept);
  Kept& oldest_of(Resource& resource);  // which must have a change
  void pop_front();
  void compact();

  Bounds bounds_;
  std::deque<Kept> changes_;
  std::vector<Resource> resources_;  // one for each that was ever written; kinds are never freed
  uint64_t first_ = 0;
  uint64_t floor_ = 0;         // for all resources
  uint64_t first_recent_ = 0;  // no recent change has a lower sequence number
  size_t bytes_ = 0;
  size_t peak_bytes_ = 0;    // since the last compaction
  size_t recent_bytes_ = 0;  // part of bytes_
  size_t large_bytes_ = 0;   // another part: the recent changes of large objects
};

}  // namespace coracle::store
