// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/linux/shim/record.h"

namespace coracle::shim {

// Fields type, source, target, options until the record ends. Counts what was mounted, for undo; on
// failure `message` says why and false is returned.
bool make_mounts(Record mounts, unsigned& made, Writer& message);
void undo_mounts(Record mounts, unsigned made);  // the last first

// A clone that is taken before own_mounts() stays a peer of the node's mount when it is attached.
long clone_mount(const char* source);  // a descriptor, or a negative error
bool attach_mount(long clone, const char* target, Writer& message);

// A private mount namespace. On a hybrid cgroup system the second version's empty hierarchy is
// taken out of it: crun before 1.9 refuses to run when it sees both.
bool own_mounts(Writer& message);

long move_clone(long clone, const char* target);        // 0 or -errno
void make_mount_point(int source, const char* target);  // a directory or a file, as `source` is

}  // namespace coracle::shim
