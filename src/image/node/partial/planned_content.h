// SPDX-License-Identifier: GPL-2.0-or-later
// The concatenated content of a layer's files, from the places that a complete plan names.
#pragma once

#include <memory>

#include "image/node/partial/chunk_plan.h"
#include "image/node/partial/partial_progress.h"
#include "image/node/partial/reusable_layers.h"

namespace coracle::node {

class PlannedContent final : public ByteSource {
 public:
  PlannedContent(port::Disk& disk,
                 ChunkPlan& plan,
                 const ChunkSources& sources,
                 port::File& spool,
                 PartialProgress& progress)
      : disk_(disk),
        plan_(plan),
        sources_(sources),
        spool_(spool),
        progress_(progress) {}
  Result<size_t> read(char* out, size_t bytes) override;

 private:
  Result<> next_chunk();

  port::Disk& disk_;
  ChunkPlan& plan_;
  const ChunkSources& sources_;
  port::File& spool_;
  PartialProgress& progress_;
  uint32_t next_ = 0;
  PlannedChunk chunk_;   // what is left of it
  PlannedChunk opened_;  // for which these were opened:
  std::unique_ptr<port::Tree> layer_;
  std::unique_ptr<port::File> file_;
};

}  // namespace coracle::node
