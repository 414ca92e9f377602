// SPDX-License-Identifier: GPL-2.0-or-later
// What a partial pull keeps in downloads/ for its next attempt. All of it is checked against
// digests when it is read again, so syncs only bound what a power cut loses.
#pragma once

#include <memory>
#include <string>

#include "image/node/partial/chunk_plan.h"

namespace coracle::node {

class ResumableFile {
 public:
  ResumableFile(const ImportContext& context, std::string path)
      : context_(context),
        path_(std::move(path)) {}
  Result<uint64_t> open();  // returns its size
  port::File& file() { return *file_; }
  Result<> write_at(uint64_t offset, std::string_view bytes);
  void keep();
  void discard();

 private:
  ImportContext context_;
  std::string path_;
  std::unique_ptr<port::File> file_;
  Mono synced_at_;
};

// The chunks that have come from the registry or from other nodes, as records of SHA-256, u64 size
// and data.
class ChunkSpool {
 public:
  ChunkSpool(ResumableFile& file, ChunkPlan& plan) : file_(file), plan_(plan) {}
  Result<> open();  // marks the chunks of earlier attempts as found

  Result<> append(std::string_view bytes);
  // These decide about the bytes that were appended since the last such call.
  Result<> accept_as(PlannedChunk& chunk);
  void reject() { appended_ = 0; }

 private:
  Result<> end_record(PlannedChunk& chunk);

  ResumableFile& file_;
  ChunkPlan& plan_;
  uint64_t end_ = 0;  // of the last record
  uint64_t appended_ = 0;
};

}  // namespace coracle::node
