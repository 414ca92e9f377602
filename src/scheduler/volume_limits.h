// SPDX-License-Identifier: GPL-2.0-or-later
// How many volumes of one CSI driver a node can have, as its CSINode says (upstream
// plugins/nodevolumelimits/csi.go). Read from the state once a try; a pod without claims, or whose
// volumes are directories, never asks a node.
#pragma once

#include <set>
#include <string>

#include "scheduler/board.h"

namespace coracle::scheduler {

class VolumeLimits {
 public:
  VolumeLimits(const Board& board, const Shape& pod);
  // By the pod's volumes that the node has not got yet.
  bool are_exceeded(const NodeOffer& node) const;

 private:
  using Volumes = std::set<std::string, std::less<>>;  // "driver/handle"
  void add_claims(const Shape& pod, Volumes& volumes) const;
  Volumes attached_to(const NodeOffer& node) const;

  const Board& board_;
  Volumes wanted_;
};

}  // namespace coracle::scheduler
