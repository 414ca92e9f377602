// SPDX-License-Identifier: GPL-2.0-or-later
// Repairs a database whose pages or index are damaged, where no other servers can replace it.
//
// Every row is reachable on two paths: by a scan of the table, and through the index. The rebuild
// follows both and writes a new file. A row that neither path can read is written as a damaged row,
// and never dropped: its object would count as deleted, and take its volumes or dependents with it.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::store {

// `directory` is that of the store in all of these. Until a repair, it cannot be opened.
Result<> request_repair(const std::string& directory, std::string_view finding, port::Disk& disk);
Result<> check_no_repair_requested(const std::string& directory, port::Disk& disk);

// The store must not be open. A power cut leaves the old file or the new one. If a row is lost, the
// old file is kept as state.damaged.db. It fails if neither path reaches every key.
Result<> rebuild_database(const std::string& directory, port::Disk& disk);

}  // namespace coracle::store
