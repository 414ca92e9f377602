// SPDX-License-Identifier: GPL-2.0-or-later
// One pass over a claim. It compares each entry with the manifest, reads the files that may have
// changed, and adds the differences as a layer. It blocks.
//
// A file is not read again if its time of change is the same, and was old enough to be trusted.
// That holds for writers with mmap too: the pass writes dirty pages back before it reads, so their
// next store faults and updates that time. Where it cannot, as on a tmpfs, it always reads.
#pragma once

#include "backup/node/claim_files.h"

namespace coracle::backup {

class PassClock {
 public:
  virtual Result<> check() = 0;   // An error ends the pass.
  virtual Wall wall() const = 0;  // as the kernel stamps files

 protected:
  ~PassClock() = default;
};

struct PassOptions {
  // Only files that have changed since then are read, and those whose time cannot be trusted.
  Wall reads_since{INT64_MIN};
  bool only_lists = false;  // No file is read.
  bool copies = false;      // What the repository lacks goes to the spool.
  bool may_clone = false;   // A clone is not compared, so the pass cannot tell whether it differs.
  bool hashes = false;      // Chunks get their IDs now.
  bool is_frozen = false;   // It does not wait for the disk to write.
  bool trusts_recent = false;  // It reads no file whose metadata are unchanged.
};

struct PassResult {
  uint64_t changes = 0;   // of entries
  uint64_t unstable = 0;  // entries that could have changed unnoticed since they were read
  uint64_t recorded = 0;
  uint64_t bytes = 0;      // of all files, without holes
  bool has_raced = false;  // An entry was replaced while the pass looked at it.
  std::string example;     // the path of a change

  void add(const PassResult& other);
};

Result<PassResult> run_pass(ClaimFiles& claim,
                            const PassOptions& options,
                            PassClock& clock,
                            std::string& buffer);

}  // namespace coracle::backup
