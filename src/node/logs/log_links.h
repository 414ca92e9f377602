// SPDX-License-Identifier: GPL-2.0-or-later
// Container logs under the kubelet's names, for log shippers. The files stay on the data disk, and
// /var/log, which on a device is often small or in memory, gets only symbolic links:
//
//   /var/log/containers/<pod>_<ns>_<container>-<id>.log -> /var/log/pods/.../<container>/<n>.log
//   /var/log/pods/<ns>_<pod>_<uid>                      -> <data>/logs/<uid>
//   <data>/pods/<uid>/logs                              -> ../../logs/<uid>
//
// <data>/logs holds nothing but logs, so that a container that mounts /var/log can be given it.
// Where /var/log is not writable, <data>/pods/<uid>/logs remains a directory. No failure here keeps
// a Pod from running. All of this blocks. <run>/logs/<uid> takes the place of <data>/logs/<uid>
// where it exists (log_buffers.h).
#pragma once

#include <vector>

#include "node/api/node_files.h"
#include "node/api/record.h"
#include "port/jobs.h"
#include "storage/node/volumes/volumes.h"

namespace coracle::node {

// A container's ID without its scheme. `runtime_id` is that of the attempt, or empty with crun.
std::string bare_container_id(const PodRecord& record,
                              const ContainerState& state,
                              int64_t attempt,
                              std::string_view runtime_id);

// Before a container starts, when a CRI runtime has named it, and for an adopted Pod. If `record`
// has only one container, the links of the others stay.
void link_logs(const NodeFiles& files, const PodRecord& record);
// Where the files are on the data disk.
std::vector<std::string> log_directories(const NodeFiles& files, const std::string& uid);
// Removes the links, and the logs that are in memory.
void unlink_pod_logs(const NodeFiles& files, const std::string& uid);
// At the start: the logs and links of Pods whose directory is gone.
void remove_orphaned_logs(const NodeFiles& files, port::JobQueue& job_queue);
// Adds <data>/logs and <run>/logs, read-only, to the mounts of a container that mounts the links.
void add_log_mount(const NodeFiles& files, std::vector<BindMount>& binds);

}  // namespace coracle::node
