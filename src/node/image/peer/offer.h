// SPDX-License-Identifier: GPL-2.0-or-later
// What nodes ask each other about images, on the kubelet port. Each request is a GET with the
// image's reference in the parameter `image`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace coracle::node {

inline constexpr std::string_view kPeerImagesPath = "/coracle/v1/images/";
inline constexpr std::string_view kOfferRequest = "offer";    // with `id`, once that is known
inline constexpr std::string_view kLayerRequest = "layer";    // with `name`: its tar stream
inline constexpr std::string_view kConfigRequest = "config";  // of an image that was loaded

// Of the nodes that pull an image at the same time, only the leader asks the registry for layers.
enum class PullRole : uint8_t { kNone, kCandidate, kLeader };

struct ImageOffer {
  // Those of the image's repository that the node can send, by their names in its store.
  std::vector<std::string> layers;
  bool is_loaded = false;  // it has loaded an archive under this name
  uint64_t loaded_bytes = 0;
  // Of its pull of the image with that ID:
  PullRole role = PullRole::kNone;
  uint64_t layers_done = 0;
  uint64_t bytes_done = 0;
};

std::string offer_text(const ImageOffer& offer);
Result<ImageOffer> parse_offer(std::string_view text);

}  // namespace coracle::node
