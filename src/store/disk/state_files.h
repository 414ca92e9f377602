// SPDX-License-Identifier: GPL-2.0-or-later
// Which database file of the directory is the state: the one named in `current`, or the first one
// if there is none. The other file receives a snapshot or a converted copy.
#pragma once

#include <string>

#include "store/store_parts.h"

namespace coracle::store {

inline constexpr const char* kStateFiles[] = {"state.db", "state.2.db"};
inline constexpr const char* kCurrentFile = "current";

Result<std::string> current_state(const std::string& directory, port::Disk& disk);  // its path
std::string other_file(const std::string& path);
Result<> make_current(port::Disk& disk, const std::string& path);
Result<> remove_database(port::Disk& disk, const std::string& path);  // absent is fine
// Replaces a database file that cannot give space back by a copy that can.
Result<> make_shrinkable(StoreParts& parts);

}  // namespace coracle::store
