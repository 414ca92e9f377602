// SPDX-License-Identifier: GPL-2.0-or-later
// The first chunk of a snapshot carries the keys for Secrets, because the receiver may have missed
// the log entry of a new key. No stream of rows can begin like that chunk.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "store/replication/transport.h"

namespace coracle::store {

std::unique_ptr<SnapshotSource> prepend_keys(std::string_view keys,
                                             std::unique_ptr<SnapshotSource> rows);
// Nothing if the chunk begins the rows.
std::optional<std::string_view> keys_in(std::string_view first_chunk);

}  // namespace coracle::store
