// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/partial/reusable_layers.h"

#include "image/api/string_list.h"

namespace coracle::node {
namespace {

constexpr size_t kReusableLayersMax = 256;

bool has_name_with_prefix(const Image& image, const std::string& prefix) {
  for (const std::string& name : image.names) {
    if (name.starts_with(prefix)) return true;
  }
  return false;
}

bool is_layer_of(const std::vector<LayerIdentity>& layers, const std::string& name) {
  for (const LayerIdentity& layer : layers) {
    if (layer.name == name || layer.chained_name == name) return true;
  }
  return false;
}

void add_source(ChunkSources& sources, const StorePaths& store, const std::string& name) {
  if (sources.names.size() == kReusableLayersMax || has_string(sources.names, name)) return;
  sources.names.push_back(name);
  sources.store_roots.push_back(store.root);
}

}  // namespace

// A layer's earlier version is most likely in the repository's newest image, at the same position.
ChunkSources reusable_layers(const Images& images,
                             const api::ImageReference& reference,
                             const std::vector<LayerIdentity>& wanted,
                             const std::vector<std::string>& lower) {
  const std::string tagged = reference.repository() + ":";
  const std::string pinned = reference.repository() + "@";
  const std::string registry = reference.domain + "/";
  ChunkSources sources;
  for (const bool is_own : {true, false}) {
    for (size_t i = images.all().size(); i-- > 0 && sources.names.size() < kReusableLayersMax;) {
      const Image& image = images.all()[i];
      const bool is_allowed =
          is_own ? has_name_with_prefix(image, tagged) || has_name_with_prefix(image, pinned)
                 : has_name_with_prefix(image, registry) && image.is_granted("", {});
      for (size_t step = 0; is_allowed && step < image.layers.size(); ++step) {
        const std::string& name = image.layers[(lower.size() + step) % image.layers.size()];
        if (!is_layer_of(wanted, name)) add_source(sources, images.paths_of(image), name);
      }
    }
  }
  // The image's own layers rarely help, so they alone are not worth a table of contents.
  for (size_t i = lower.size(); i-- > 0 && !sources.names.empty();)
    add_source(sources, images.paths(), lower[i]);
  return sources;
}

}  // namespace coracle::node
