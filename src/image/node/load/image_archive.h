// SPDX-License-Identifier: GPL-2.0-or-later
// Unpacks what is new in an image archive into the store. Runs on a worker.
#pragma once

#include <string>
#include <vector>

#include "api/pod/image_policy.h"
#include "image/api/image.h"
#include "image/api/platform.h"
#include "image/node/store/layer_import.h"

namespace coracle::node {

struct LoadRequest {
  std::string path;  // of a tar file or a directory
  // Replaces the name of the archive's only image. It may add a digest, which is then believed.
  std::string name = {};
  std::optional<Platform> platform = {};  // instead of the node's
  api::ImagePolicy policy = {};
};

struct LoadedArchive {
  std::vector<NewImage> images;
  std::vector<std::string> warnings;
};

// The request's platform is set. After a failure the store may hold layers that no image uses.
Result<LoadedArchive> load_archive(const ImportContext& context, const LoadRequest& request);

}  // namespace coracle::node
