// SPDX-License-Identifier: GPL-2.0-or-later
// Answers the requests of sync_wire.h from the directory of a claim. It blocks.
#pragma once

#include <memory>
#include <string>

#include "storage/handler/sync_wire.h"

namespace coracle::nodeapi {

// The error for a missing directory is kNotFound, and says what that means.
Result<std::unique_ptr<port::Tree>> open_claim(port::Disk& disk, const std::string& path);

class SyncSource {
 public:
  SyncSource(node::ScratchSpace scratch, std::string path)
      : scratch_(std::move(scratch)),
        path_(std::move(path)) {}

  // `now` is by the clock that the kernel stamps files with.
  Result<std::string> answer(std::string_view request, std::string_view body, Wall now);

 private:
  Result<std::string> entries(uint64_t page, Wall now);
  Result<std::string> blocks(FieldReader request);

  const node::ScratchSpace scratch_;
  const std::string path_;
  std::unique_ptr<port::Tree> tree_;
  std::unique_ptr<TreeWalk> walk_;
  uint64_t next_page_ = 0;
};

}  // namespace coracle::nodeapi
