// SPDX-License-Identifier: GPL-2.0-or-later
// Brings one layer blob into the store: it is decompressed, verified and unpacked below tmp/ in one
// pass, then synced and renamed into layers/. Runs on a worker.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "archive/source.h"
#include "archive/space_guard.h"
#include "image/api/store_paths.h"
#include "port/jobs.h"

namespace coracle::node {

struct LayerIdentity {
  std::string diff_id;
  // The directory in layers/ is named by the diff ID. If the content depends on the lower layers,
  // it is named by the chain ID instead.
  std::string name;
  std::string chained_name;
};

// One for each of an image's diff IDs, which must be sha256 digests.
std::vector<LayerIdentity> layer_identities(const std::vector<std::string>& diff_ids);
// The name under which the store has this layer.
std::optional<std::string> find_layer(port::Disk& disk,
                                      const StorePaths& paths,
                                      const LayerIdentity& layer);

struct ImportContext {
  port::Disk& disk;
  port::JobContext& worker;
  const StorePaths& paths;
  SpaceGuard& space;
};

struct LayerBlob {
  ByteSource& content;
  std::string digest;      // empty if it is not known
  uint64_t bytes_max = 0;  // when decompressed
};

// Fails when the worker is cancelled or more than `bytes_max` have been read.
class BoundedSource final : public ByteSource {
 public:
  BoundedSource(ByteSource& from, port::JobContext& worker, uint64_t bytes_max)
      : from_(from),
        worker_(worker),
        bytes_max_(bytes_max) {}
  Result<size_t> read(char* out, size_t bytes) override;

 private:
  ByteSource& from_;
  port::JobContext& worker_;
  uint64_t bytes_max_;
  uint64_t bytes_ = 0;
};

// The destructor removes whatever was not committed.
class LayerImport {
 public:
  LayerImport(const ImportContext& context, LayerIdentity layer);
  ~LayerImport();
  LayerImport(const LayerImport&) = delete;
  LayerImport& operator=(const LayerImport&) = delete;

  // `lower` holds the names of the layers beneath this one, the lowest first.
  Result<> unpack(const LayerBlob& blob, const std::vector<std::string>& lower);
  // The same for a stream that is not compressed.
  Result<> unpack_tar(ByteSource& tar, uint64_t bytes_max, const std::vector<std::string>& lower);
  Result<std::string> commit();  // returns the layer's name

 private:
  Result<> unpack_verified(ByteSource& compressed,
                           uint64_t bytes_max,
                           const std::vector<std::string>& lower);

  ImportContext context_;
  LayerIdentity layer_;
  std::string directory_;
  std::string name_;
};

}  // namespace coracle::node
