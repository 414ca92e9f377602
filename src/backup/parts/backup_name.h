// SPDX-License-Identifier: GPL-2.0-or-later
// The name of a backup in the format of encrypted parts (docs/formats.md), which is only read.
#pragma once

#include <optional>
#include <string>

#include "base/time.h"

namespace coracle::backup {

// NUMBER-TIME-OWNER-KEY-RANDOM.backup
struct BackupName {
  uint64_t number = 0;  // It orders the backups of a series.
  Wall time;
  uint64_t owner = 0;  // see backup_owner()
  uint32_t key = 0;    // the ID of the key in secrets.key
  uint32_t random = 0;

  static std::optional<BackupName> parse(std::string_view text);
  std::string text() const;
};

}  // namespace coracle::backup
