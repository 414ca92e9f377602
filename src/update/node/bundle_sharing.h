// SPDX-License-Identifier: GPL-2.0-or-later
// Neighbours share a bundle as they share an image of one layer (image/node/peer/election.h). The
// parameter `image` of their requests is its digest. All calls block.
#pragma once

#include <memory>
#include <string>

#include "base/callback.h"
#include "image/node/peer/election.h"
#include "update/node/bundle_file.h"

namespace coracle::node {

inline constexpr std::string_view kBundleOfferRequest = "bundle-offer";
inline constexpr std::string_view kBundleRequest = "bundle";  // with `offset`

// What this node has for a neighbour that asks.
struct SharedBundle {
  std::string path;  // The file may not exist yet.
  ImageOffer offer;
  std::shared_ptr<const void> in_use;  // The node delays its reboot while others hold this.

  // Adds the file to the offer, and returns it from `offset` on. Null: there is none.
  std::unique_ptr<ByteSource> open(port::Disk& disk, uint64_t offset);
};

// False: this node is the one that downloads the bundle. Neighbours see a role once `on_role` has
// returned.
Result<bool> fetch_bundle_from_peers(BundleFile& file,
                                     PeerAccess& access,
                                     Callback<PullRole> on_role);

}  // namespace coracle::node
