// SPDX-License-Identifier: GPL-2.0-or-later
// The user namespace of a Pod. The shim stays outside of it, and joins the network, uts and ipc
// namespaces that it owns.
#pragma once

#include "port/linux/shim/text.h"

namespace coracle::shim {

// `map` is a line of uid_map. A tmpfs is mounted on `staging`, with the namespace as its file
// `userns`.
bool make_user_namespace(const char* map, const char* staging, Writer& message);
int user_namespace();  // its descriptor; -1: the Pod has none

// Like clone(CLONE_NEWPID), but the child and its PID namespace are in the Pod's user namespace.
long clone_into_user_namespace();

// Shows `source` at `target`, which is created, with or without the ID mapping. 0 or -errno.
long stage_tree(const char* source, const char* target, bool map_ids);

}  // namespace coracle::shim
