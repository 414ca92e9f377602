// SPDX-License-Identifier: GPL-2.0-or-later
// A repository that has old data but no snapshot may have lost its folder of snapshots, as after a
// file system check or an unfinished copy. Its data are kept for a week, so that it can return.
#pragma once

#include <string>

#include "backup/repository/repository.h"

namespace coracle::backup {

// Call it before a round writes anything. Returns a warning while no space may be freed, and
// otherwise an empty string.
Result<std::string> check_for_lost_snapshots(Repository& repository, bool has_snapshots);

}  // namespace coracle::backup
