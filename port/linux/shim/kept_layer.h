// SPDX-License-Identifier: GPL-2.0-or-later
// Tells the daemon whether a container left a file or directory as it found it, so that the next
// container may use the same writable layer.
#pragma once

namespace coracle::shim {

inline constexpr const char* kKeptDirectory = "kept";

// Returns when any further change would get another timestamp than those made so far.
void wait_for_next_tick();
// Writes the attributes of `path` to the file `stamp`, and removes `stamp`.same.
void write_stamp(const char* path, const char* stamp);
// Renames `stamp` to `stamp`.same if the attributes of `path` are still those.
void check_stamp(const char* path, const char* stamp);
void sync_file_system(const char* path);

}  // namespace coracle::shim
