// SPDX-License-Identifier: GPL-2.0-or-later
// No link name is ignored by all network managers: ConnMan's default list lacks "veth", and
// systemd-networkd configures the names on that list.
#pragma once

#include "port/disk.h"

namespace coracle::node {

// For a host on which ConnMan is installed: whether it would configure a link named "veth...".
bool connman_takes_veth_links(port::Disk& disk);

}  // namespace coracle::node
