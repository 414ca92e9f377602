// SPDX-License-Identifier: GPL-2.0-or-later
// The blocking part of one pull: resolving a reference, then fetching layers one at a time. All
// methods but the constructor run on the pull's worker.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "image/api/manifest.h"
#include "image/api/signatures.h"
#include "image/node/registry/registry_session.h"
#include "image/node/store/layer_import.h"

namespace coracle::node {

struct ChunkSources;

inline constexpr std::string_view kTocSuffix = ".toc";
inline constexpr std::string_view kTarSplitSuffix = ".split";
inline constexpr std::string_view kChunksSuffix = ".chunks";

// What became of the attempt to pull a layer in part.
struct PartialOutcome {
  uint64_t saved_bytes = 0;
  bool has_fallen_back = false;
};

struct PullRequest {
  api::ImageReference reference;
  std::vector<PullSecret> secrets = {};  // all that the Pod has; the matching ones are tried
  bool is_for_pod = true;                // other nodes give layers only then
  bool needs_registry = false;           // imagePullPolicy: Always; no node's earlier pull will do
  api::SigningKeys keys = {};            // if any, one of them must have signed the image
};

struct FetchSettings {
  StorePaths paths;
  RegistryAccess access;
  Platform platform;
  SpaceReserve reserve;
};

struct ResolvedImage {
  // That the reference stands for: of the index, if there is one. Empty if another node has
  // resolved it.
  std::string digest;
  std::vector<std::string> grant_keys;
  // The rest is empty if `digest` is one of the known ones.
  std::string manifest_digest;
  std::string id;
  std::string config;
  std::vector<Descriptor> blobs;
  std::vector<LayerIdentity> layers;
  std::vector<std::string> warnings;
  std::string signatures = {};  // ImageSignatures::text(), if the request has keys
  std::string repository = {};

  bool may_pull_in_part(size_t layer) const;
  // The name of a file in downloads/. Pulls from other repositories never get the same one.
  std::string partial_file(size_t layer, std::string_view suffix) const;
  // The layers and downloads that the pull may create in the store.
  std::vector<std::string> files() const;
  uint64_t blob_bytes(size_t count) const;  // of the lowest `count` layers
};

uint64_t unpacked_bytes_max(const Descriptor& blob);  // more is a decompression bomb
// The record keeps finished layers and the partial download through a restart of the daemon.
Result<> record_pull(port::Disk& disk, const StorePaths& paths, const ResolvedImage& image);

class ImageFetch {
 public:
  ImageFetch(port::Disk& disk,
             port::JobContext& worker,
             FetchSettings settings,
             PullRequest request);

  // `known_digests` are those that the store has for this repository.
  Result<ResolvedImage> resolve(const std::vector<std::string>& known_digests, Wall now);
  // Fetches the layer above `lower`, and returns its name.
  Result<std::string> fetch_layer(const ResolvedImage& image,
                                  const std::vector<std::string>& lower,
                                  const ChunkSources& sources,
                                  PartialOutcome& partial);
  bool has_run_out_of_space() const { return space_.has_refused(); }

 private:
  struct Source {
    std::unique_ptr<RegistrySession> session;
    std::vector<std::string> grant_keys;  // empty: it uses no credential of the Pod
  };
  Result<> list_sources(Wall now);
  Result<ResolvedImage> resolve_at(RegistrySession& session, const std::vector<std::string>& known);
  Result<> read_image(RegistrySession& session,
                      Manifest manifest,
                      ResolvedImage& image,
                      ImageSignatures& signatures);
  Result<> read_signatures(RegistrySession& session,
                           ResolvedImage& image,
                           ImageSignatures& signatures) const;
  std::vector<RegistrySession*> blob_sessions() const;
  bool should_pull_in_part(const ResolvedImage& image,
                           const std::vector<std::string>& lower,
                           const ChunkSources& sources) const;
  Result<std::string> fetch_whole_layer(const ResolvedImage& image,
                                        const std::vector<std::string>& lower);

  port::Disk& disk_;
  port::JobContext& worker_;
  FetchSettings settings_;
  PullRequest request_;
  SpaceGuard space_;
  RegistryConfig config_;
  std::vector<Source> sources_;  // after resolve(), the first one has resolved the reference
};

}  // namespace coracle::node
