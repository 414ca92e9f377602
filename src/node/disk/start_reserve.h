// SPDX-License-Identifier: GPL-2.0-or-later
// A few blocks and inodes in <data>/reserve that the daemon gives up when it starts on a full disk.
// Only a running daemon can evict the Pod that filled it.
#pragma once

#include <string>

#include "port/disk.h"

namespace coracle::node {

// Does nothing unless the disk is full. Without a reserve it removes logs of containers.
void make_room_to_start(port::Disk& disk, const std::string& data_directory);

// Does nothing if the reserve is complete, or if the disk has little room.
void fill_start_reserve(port::Disk& disk, const std::string& data_directory);

}  // namespace coracle::node
