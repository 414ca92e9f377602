// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the images in an archive: an OCI layout, the output of `docker save`, or skopeo's dir:
// format. Of a multi-platform image only the best match for the platform is returned.
#pragma once

#include <string>
#include <vector>

#include "image/api/manifest.h"
#include "image/node/store/archive_files.h"

namespace coracle::node {

struct ArchivedLayer {
  std::string member;
  std::string digest;  // empty if the format has none
  std::optional<uint64_t> size;
};

struct ArchivedImage {
  std::string config;
  RootFileSystem root;
  std::vector<ArchivedLayer> layers;
  std::vector<std::string> names;    // as written; an OCI layout may have a bare tag
  std::vector<std::string> digests;  // of the indexes above its manifest, then of that
};

struct ArchiveCatalog {
  std::vector<ArchivedImage> images;  // never empty
  std::vector<std::string> warnings;  // about images that were left out
};

Result<ArchiveCatalog> read_catalog(const ArchiveFiles& files, const Platform& platform);

}  // namespace coracle::node
