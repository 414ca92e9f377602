// SPDX-License-Identifier: GPL-2.0-or-later
// Downloads a bundle from its URL or registry, with the node's proxies and registries.yaml.
#pragma once

#include <string_view>

#include "image/node/registry/registry_session.h"
#include "update/node/bundle_file.h"

namespace coracle::node {

// The size of the layer with this digest in the manifest of an artifact.
Result<uint64_t> find_bundle_layer(std::string_view manifest, std::string_view digest);

// It blocks. kInvalid: the plan is wrong.
Result<> fetch_bundle_from_origin(BundleFile& file,
                                  std::string_view source,
                                  const RegistryAccess& access,
                                  Wall now);

}  // namespace coracle::node
