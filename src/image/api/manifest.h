// SPDX-License-Identifier: GPL-2.0-or-later
// Image manifests, indexes and configs in the OCI and the Docker schema 2 format.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "image/api/platform.h"
#include "port/disk.h"

namespace coracle::node {

inline constexpr size_t kImageLayersMax = 200;
inline constexpr size_t kImageMetaBytesMax = 4 * 1024 * 1024;  // of a manifest or a config
inline constexpr size_t kIndexDepthMax = 4;

// Where a zstd:chunked layer has its tables. They lie within the blob.
struct ChunkedTables {
  std::string toc_digest;  // empty: the layer has none that can be used
  port::Extent toc;
  port::Extent tar_split;
};

struct Descriptor {
  std::string digest;  // a valid sha256 digest
  std::optional<uint64_t> size;
  std::optional<Platform> platform;
  std::string name;                    // from the annotations of an OCI layout
  std::vector<std::string> urls = {};  // of a layer that registries need not have
  ChunkedTables tables = {};
};

struct Manifest {
  bool is_index = false;
  std::vector<Descriptor> manifests;  // of an index
  Descriptor config;
  std::vector<Descriptor> layers;
};

// kUnsupportedMediaType: it is valid, but no runnable image (schema 1, a Helm chart, a signature).
Result<Manifest> parse_manifest(std::string_view text);

// The entry of an index that suits the host best. One without a platform is the last resort.
Result<Descriptor> choose_manifest(const Manifest& index, const Platform& host);

// Checks the size and the digest of a manifest or config.
Result<> verify_content(const Descriptor& descriptor, std::string_view content);

struct RootFileSystem {
  Platform platform;
  std::vector<std::string> diff_ids;  // valid sha256 digests, the lowest layer first
};
Result<RootFileSystem> parse_root_file_system(std::string_view config);

Error layer_count_mismatch();

}  // namespace coracle::node
