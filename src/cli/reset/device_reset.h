// SPDX-License-Identifier: GPL-2.0-or-later
// Erases what Coracle has stored on this device. A marker in the data directory records the
// decision first, so that the next `coracle reset` or the next start finishes after a power cut.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/config.h"
#include "port/disk.h"

namespace coracle::cli {

enum class ResetScope : uint8_t { kEverything, kAllButClaims };

struct ResetOutcome {
  std::vector<std::string> remains;  // a line for each thing that was not erased
  bool has_keys_left = false;        // in a mount, or behind a link
  bool is_free_space_cleared = true;
};

class DeviceReset {
 public:
  DeviceReset(port::Disk& disk, const Config& config) : disk_(disk), config_(config) {}

  bool has_data() const;                         // False for a directory that no daemon has used.
  std::vector<std::string> claim_names() const;  // also of replicas and kept data
  bool has_claim_directories() const;
  std::optional<ResetScope> begun() const;

  Result<> begin(ResetScope scope);
  Result<ResetOutcome> finish();  // The node must be stopped.

 private:
  std::string marker(ResetScope scope) const;
  Result<> erase_run_directory();
  void clear_free_space(ResetOutcome& outcome);
  void note_users_files(ResetOutcome& outcome);

  port::Disk& disk_;
  const Config& config_;
};

}  // namespace coracle::cli
