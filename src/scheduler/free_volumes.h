// SPDX-License-Identifier: GPL-2.0-or-later
// Finds a node's smallest free volume for one claim, without reading all free volumes.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "api/relations.h"
#include "scheduler/needs.h"

namespace coracle::scheduler {

struct Volume {
  static Volume read(const api::ObjectRef& object, json::Node volume);
  bool is_reachable_from(const NodeOffer& node) const;

  api::ObjectRef object;
  std::string size;
  bool is_anywhere = true;
  std::vector<NodeTerm> terms;
};

// The smallest that the node reaches and that is not among `taken`, or null.
const Volume* smallest_volume(std::span<const Volume> volumes,
                              const NodeOffer& node,
                              std::span<const Volume* const> taken);

// It keeps what it has read, so the state must not change while it exists.
class FreeVolumes {
 public:
  // `claims` is the number of the Pod's claims, which compete for the volumes.
  FreeVolumes(const api::State& state, api::ObjectRef claim, size_t claims)
      : state_(&state),
        claim_(std::move(claim)),
        claims_(claims) {}

  const Volume* find(const NodeOffer& node, std::span<const Volume* const> taken);

 private:
  void choose_groups();
  const std::vector<Volume>& volumes_at(const api::VolumeLocation& location);

  const api::State* state_;
  api::ObjectRef claim_;
  size_t claims_;
  std::optional<std::vector<api::Related>> groups_;  // that are not empty
  bool is_by_location_ = false;                      // There are too many to read them all.
  std::map<api::VolumeLocation, std::vector<Volume>> read_;
};

}  // namespace coracle::scheduler
