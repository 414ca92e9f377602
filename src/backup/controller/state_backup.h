// SPDX-License-Identifier: GPL-2.0-or-later
// Writes a backup of the cluster state. It comes straight from the store, so it needs no room on
// the device. It blocks.
#pragma once

#include "backup/controller/snapshot_writer.h"
#include "backup/controller/task.h"

namespace coracle::backup {

Result<Backup> back_up_state(SnapshotWriter& writer, RoundHost& host);

}  // namespace coracle::backup
