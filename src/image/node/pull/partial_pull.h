// SPDX-License-Identifier: GPL-2.0-or-later
// Pulls one zstd:chunked layer by downloading only the chunks that no other layer has. The result
// is the layer's original tar stream, which LayerImport unpacks and checks against the diff ID like
// any other. The tables thus decide only whether the attempt succeeds. Runs on the pull's worker.
//
// The steps follow each other, so only one zstd window or the plan's index is in memory at a time.
#pragma once

#include <string>
#include <vector>

#include "image/node/partial/blob_ranges.h"
#include "image/node/partial/chunk_spool.h"
#include "image/node/partial/reusable_layers.h"
#include "image/node/pull/image_fetch.h"

namespace coracle::node {

class PartialPull {
 public:
  // For the image's layer above `lower`, which has tables.
  PartialPull(const ImportContext& context,
              std::vector<RegistrySession*> sessions,
              const ResolvedImage& image,
              const std::vector<std::string>& lower,
              const ChunkSources& sources);

  // Returns the bytes of the blob that were not downloaded. If is_registry_unreachable() holds for
  // an error, the next attempt resumes. After any other, the whole layer should be pulled.
  Result<uint64_t> unpack(LayerImport& import);

 private:
  Result<> run(LayerImport& import);
  Result<> download_table(ResumableFile& into, port::Extent table, const std::string& digest);
  Result<std::string> read_toc();
  Result<> search();
  Result<> download_chunks();
  Result<> receive_chunk(ByteSource& content, uint32_t number);
  Result<> assemble(LayerImport& import);

  ImportContext context_;
  const Descriptor& blob_;
  const std::vector<std::string>& lower_;
  const ChunkSources& sources_;
  PartialProgress progress_;
  BlobRanges ranges_;
  ResumableFile toc_;
  ResumableFile tar_split_;
  ResumableFile chunks_;
  ChunkPlan plan_;
  ChunkSpool spool_{chunks_, plan_};
  uint64_t download_bytes_ = 0;  // of all attempts
};

}  // namespace coracle::node
