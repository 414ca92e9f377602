// SPDX-License-Identifier: GPL-2.0-or-later
// Which copy of a local-path volume is the newer one. Each move or import appends an entry to an
// annotation of the volume, and the node that serves the volume saves that list beside the data. A
// restored cluster state has a shorter list than a copy that was made after the backup. An entry
// is the ID of the transfer, a hyphen, and a checksum of the node that served the volume before.
//
// The node with such a copy names itself in kNewerCopy. If the volume's own node then confirms that
// it has no directory, or its Node is gone, the controller points the volume at the copy.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "json/tree.h"

namespace coracle::api {

inline constexpr std::string_view kDataHistory = "coracle.io/data-history";  // entries, with commas
inline constexpr std::string_view kNewerCopy = "coracle.io/newer-copy";      // the name of a Node
inline constexpr std::string_view kDirectoryMissing = "coracle.io/directory-missing";  // "true"

enum class CopyAge : uint8_t { kOlder, kNewer, kUnknown };

std::string_view data_history(json::Node volume);
// The oldest entries drop.
std::string extend_history(std::string_view history, std::string_view id, std::string_view from);
// A copy on `node` is older only if the volume's history goes on from exactly that copy.
CopyAge age_of_copy(std::string_view copy_history,
                    std::string_view node,
                    std::string_view volume_history);

}  // namespace coracle::api
