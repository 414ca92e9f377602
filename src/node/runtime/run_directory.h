// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the files of a Pod that a reboot makes useless in its run directory, which is in memory.
// Symlinks in its data directory lead there. Release 0.2.0 has the same layout.
#pragma once

#include <string>

#include "base/result.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

struct PodDirectories {
  std::string data;
  std::string run;
};

// Creates an empty sandbox directory and the symlinks. No sandbox of the Pod may be running.
Result<> prepare_sandbox_directory(port::Disk& disk, const PodDirectories& pod);

// Creates bundles/<id> in the run directory, which it returns, and containers/<id> in the data
// directory for what the container writes. Both are empty.
Result<std::string> prepare_container_directories(port::Disk& disk,
                                                  const PodDirectories& pod,
                                                  const std::string& id);
// Also adds what an OCI bundle needs.
Result<std::string> prepare_bundle_directory(port::Disk& disk,
                                             const PodDirectories& pod,
                                             const std::string& id);

// Removes both in jobs.
void remove_bundle_later(port::JobQueue& job_queue,
                         port::Disk& disk,
                         const PodDirectories& pod,
                         const std::string& id);

}  // namespace coracle::node
