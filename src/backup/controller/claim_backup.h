// SPDX-License-Identifier: GPL-2.0-or-later
// Writes the backups of claims that share one instant. Their node cuts and compresses the files,
// and sends only the blobs that the repository lacks. It blocks.
#pragma once

#include "backup/controller/node_client.h"
#include "backup/controller/snapshot_writer.h"

namespace coracle::backup {

// One result for each claim of the task.
std::vector<TaskResult> back_up_claims(const Task& task,
                                       SnapshotWriter& writer,
                                       RoundHost& host,
                                       Interlude& interlude);

}  // namespace coracle::backup
