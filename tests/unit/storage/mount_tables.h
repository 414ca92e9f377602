// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <gtest/gtest.h>

#include "port/disk.h"

namespace coracle::node {

// The mountinfo of a process: the root file system, and then `more`.
inline void write_mount_table(port::Disk& disk,
                              const std::string& pid,
                              const std::string& more = {}) {
  ASSERT_TRUE(disk.make_directories("/proc/" + pid));
  ASSERT_TRUE(disk.write_file("/proc/" + pid + "/mountinfo",
                              "1 0 8:1 / / rw shared:1 - ext4 /dev/sda1 rw\n" + more, 0600));
}

}  // namespace coracle::node
