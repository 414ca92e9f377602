// SPDX-License-Identifier: GPL-2.0-or-later
// Decides which of the node's layers may supply chunks to a pull.
//
// Whoever publishes an image can tell which of its chunks a node already had, and so test guesses
// about other images' files. A pull therefore uses only its own repository, to which the registry
// has just admitted it, and those images of the same registry that every Pod may run.
#pragma once

#include <string>
#include <vector>

#include "api/pod/image_name.h"
#include "image/node/store/images.h"
#include "image/node/store/layer_import.h"

namespace coracle::node {

class PeerFetch;

struct ChunkSources {
  // Of each stored layer, the most promising first:
  std::vector<std::string> names;
  std::vector<std::string> store_roots;
  PeerFetch* site = nullptr;  // Other nodes offer only layers of the same repository.

  StorePaths store(size_t layer) const { return {store_roots[layer]}; }
};

// For the layer of `wanted` that lies above `lower`.
ChunkSources reusable_layers(const Images& images,
                             const api::ImageReference& reference,
                             const std::vector<LayerIdentity>& wanted,
                             const std::vector<std::string>& lower);

}  // namespace coracle::node
