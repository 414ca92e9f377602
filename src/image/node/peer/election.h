// SPDX-License-Identifier: GPL-2.0-or-later
// Decides where a pull gets its next layer. Of the neighbours that pull one image, one is the
// leader and downloads it; the others wait for each layer and take it from a node that has it.
//
// A node becomes a candidate, asks all neighbours, and leads only if none was a candidate or a
// leader. Two that reach each other cannot both do that. A candidate yields to one with a lower
// name. Nodes that cannot reach each other each download the image, which costs only traffic.
#pragma once

#include <string>
#include <vector>

#include "image/api/offer.h"
#include "image/node/peer/peer_client.h"
#include "image/node/store/layer_import.h"

namespace coracle::node {

struct KnownPeer {
  ImagePeer peer;
  ImageOffer offer = {};  // its last one
  Mono progressed_at = {};
  bool is_stuck = false;    // its pull has not advanced for a long time
  bool has_failed = false;  // this pull does not ask it again

  std::string_view offered_name(const LayerIdentity& layer) const;  // empty: it is not offered
};

struct PullStep {
  enum class Type : uint8_t { kFromRegistry, kFromPeer, kAskAll, kAskOne };
  Type type = Type::kFromRegistry;
  size_t peer = 0;
};

class PullElection {
 public:
  explicit PullElection(std::string own_name) : own_name_(std::move(own_name)) {}

  // For the layer at `index`. The caller takes the step before it calls this again.
  PullStep next_step(const std::vector<KnownPeer>& peers, const LayerIdentity& layer, size_t index);
  PullRole role() const { return role_; }

 private:
  PullStep choose(const std::vector<KnownPeer>& peers, const LayerIdentity& layer, size_t index);

  std::string own_name_;
  PullRole role_ = PullRole::kNone;
  PullStep last_;
};

}  // namespace coracle::node
