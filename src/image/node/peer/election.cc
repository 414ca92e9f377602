// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/peer/election.h"

#include "image/api/string_list.h"

namespace coracle::node {
namespace {

// One that is past the layer and does not offer it has no tar headers for it.
bool may_download(const KnownPeer& known, size_t index) {
  return !known.has_failed && !known.is_stuck && known.offer.role != PullRole::kNone &&
         known.offer.layers_done <= index;
}

}  // namespace

std::string_view KnownPeer::offered_name(const LayerIdentity& layer) const {
  if (has_failed) return {};
  if (has_string(offer.layers, layer.name)) return layer.name;
  return has_string(offer.layers, layer.chained_name) ? layer.chained_name : std::string_view();
}

PullStep PullElection::next_step(const std::vector<KnownPeer>& peers,
                                 const LayerIdentity& layer,
                                 size_t index) {
  last_ = choose(peers, layer, index);
  if (last_.type == PullStep::Type::kFromRegistry)
    role_ = PullRole::kLeader;
  else if (role_ != PullRole::kLeader)
    role_ = last_.type == PullStep::Type::kAskAll ? PullRole::kCandidate : PullRole::kNone;
  return last_;
}

PullStep PullElection::choose(const std::vector<KnownPeer>& peers,
                              const LayerIdentity& layer,
                              size_t index) {
  using Type = PullStep::Type;
  for (size_t i = 0; i < peers.size(); ++i) {
    if (!peers[i].offered_name(layer).empty()) return {Type::kFromPeer, i};
  }
  if (role_ == PullRole::kLeader) return {Type::kFromRegistry};
  bool has_rival = false;
  for (size_t i = 0; i < peers.size(); ++i) {
    if (!may_download(peers[i], index)) continue;
    if (peers[i].offer.role == PullRole::kLeader || peers[i].peer.name < own_name_)
      return {Type::kAskOne, i};
    has_rival = true;
  }
  return {last_.type == Type::kAskAll && !has_rival ? Type::kFromRegistry : Type::kAskAll};
}

}  // namespace coracle::node
