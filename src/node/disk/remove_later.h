// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

// Removes a directory on a job queue; a container may have filled it.
void remove_later(port::JobQueue& job_queue, port::Disk& disk, std::string path);

}  // namespace coracle::node
