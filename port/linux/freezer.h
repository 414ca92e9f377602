// SPDX-License-Identifier: GPL-2.0-or-later
// A child process does the freezing and the thawing. It waits on a socket of its parent, so it
// thaws even if that is killed or hangs.
#pragma once

#include "port/freezer.h"

namespace coracle::port_linux {

port::Freezer& cgroup_freezer();  // It has no state, so jobs may use it at any time.

}  // namespace coracle::port_linux
