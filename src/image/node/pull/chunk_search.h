// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the missing chunks of a plan by reading other layers: the node's, then the site's. No index
// of chunks is stored, so pulls that reuse nothing pay nothing, and a damaged file matches nothing.
// The effort is bounded in proportion to the download that could still be saved.
#pragma once

#include "archive/tar_headers.h"
#include "image/node/partial/chunk_splitter.h"
#include "image/node/partial/chunk_spool.h"
#include "image/node/partial/partial_progress.h"
#include "image/node/partial/reusable_layers.h"

namespace coracle::node {

class ChunkSearch {
 public:
  ChunkSearch(const ImportContext& context,
              ChunkPlan& plan,
              ChunkSpool& spool,
              PartialProgress& progress)
      : context_(context),
        plan_(plan),
        spool_(spool),
        progress_(progress) {}

  // A layer that cannot be read is skipped. Chunks of other nodes are copied to the spool.
  void search_node(const ChunkSources& sources);
  void search_site(PeerFetch& site, std::vector<std::string> searched);

 private:
  uint64_t allowance() const;
  bool is_worth_another_layer() const;
  bool is_worth_reading_on() const;
  Result<> search_layer(ByteSource& stream);
  Result<> search_file(ChunkSplitter& splitter);
  Result<> take_chunk(const ChunkDigest& digest, port::Extent in_file);

  ImportContext context_;
  ChunkPlan& plan_;
  ChunkSpool& spool_;
  PartialProgress& progress_;
  const RebuiltLayer* stored_ = nullptr;  // that is being read; null: another node's
  uint32_t stored_number_ = 0;
  port::Extent path_;             // of the current file, once the plan has it
  uint64_t unrelated_bytes_ = 0;  // read, and not in the plan
  uint64_t repeated_bytes_ = 0;   // read, and found before
  uint64_t unrelated_before_layer_ = 0;
};

}  // namespace coracle::node
