// SPDX-License-Identifier: GPL-2.0-or-later
// What the cluster's state says about the volume that a directory on this node is named after.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/client.h"

namespace coracle::node {

enum class VolumePlace : uint8_t {
  kUnknown,   // The state is unconfirmed or unreadable, or a transfer is under way.
  kAbsent,    // It was deleted, or is newer than the backup that the state was restored from.
  kReleased,  // It was seen to be deleted with its data.
  kHere,
  kElsewhere,
};

struct VolumeFacts {
  VolumePlace place = VolumePlace::kUnknown;
  std::string node;     // this one
  std::string history;  // api::kDataHistory
  std::string host;     // of kElsewhere
  std::string ns;       // of its claim
  std::string claim;
};

bool is_released_volume(json::Node volume);  // Its claim is gone, and its data are to be deleted.
VolumeFacts volume_facts(const api::State& state, std::string_view node, std::string_view volume);
// A PersistentVolume of another name points to <data>/storage/<directory>, as one that was made by
// hand for retained data does.
bool is_named_by_other_volume(const api::State& state, std::string_view directory);

// Gives a job the facts of the moment at which it asks.
class VolumeFactsSource {
 public:
  virtual VolumeFacts facts_of(const std::string& volume) = 0;
  virtual bool has_other_volume(const std::string& directory) = 0;
  virtual bool is_transfer_source(const std::string& id) = 0;  // true if that is not known
  virtual std::optional<Mono> now() = 0;                       // Nothing: the job was cancelled.

 protected:
  ~VolumeFactsSource() = default;
};

}  // namespace coracle::node
