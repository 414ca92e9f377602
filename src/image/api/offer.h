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
inline constexpr std::string_view kConfigRequest = "config";  // of the image with that name
inline constexpr std::string_view kSignaturesRequest = "signatures";  // likewise

// Of the nodes that pull an image at the same time, only the leader asks the registry for layers.
enum class PullRole : uint8_t { kNone, kCandidate, kLeader };

struct ImageOffer {
  // Those of the image's repository that the node can send, by their names in its store. The
  // newest come first.
  std::vector<std::string> layers;
  bool is_loaded = false;      // it has loaded an archive under this name
  std::string pulled_id = {};  // of the image that it has pulled under this name, if any
  uint64_t image_bytes = 0;    // of either
  // Of the pulled image: kAnyPod, or the keys of the Secrets that a registry has accepted for it.
  std::vector<std::string> grant_keys = {};
  std::string platform = {};  // of the node
  // Of its pull of the image with that ID:
  PullRole role = PullRole::kNone;
  uint64_t layers_done = 0;
  uint64_t bytes_done = 0;
};

std::string offer_text(const ImageOffer& offer);
Result<ImageOffer> parse_offer(std::string_view text);

}  // namespace coracle::node
