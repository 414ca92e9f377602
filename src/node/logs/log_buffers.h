// SPDX-License-Identifier: GPL-2.0-or-later
// The log of a container in a crash loop starts in memory, as <run>/logs/<uid>/<container>/<n>.log.
// When it grows or ages, the shim moves it to the data disk and leaves a symlink. Otherwise it is
// copied there together with the Pod's record. Once <run>/logs/<uid> exists it also has symlinks to
// the Pod's other logs, and /var/log/pods leads to it. Nothing on the data disk refers to it.
#pragma once

#include <string>

#include "base/time.h"
#include "node/api/node_files.h"
#include "node/api/record.h"
#include "port/sandbox.h"

namespace coracle::node {

inline constexpr uint64_t kLogBufferBytesMax = 32 * 1024;
inline constexpr Duration kLogBufferAgeMax = minutes(2);

std::string all_log_buffers_directory(const NodeFiles& files);
std::string log_buffers_directory(const NodeFiles& files, const std::string& uid);
// The file that has this log in memory; empty if there is none.
std::string log_buffer(const NodeFiles& files,
                       const std::string& uid,
                       const std::string& container,
                       int64_t attempt);

// Creates an empty buffer, and returns the instruction for the shim.
Result<port::SandboxMount> prepare_log_buffer(const NodeFiles& files,
                                              const std::string& uid,
                                              const std::string& container,
                                              int64_t attempt);
// Drops the buffers of earlier attempts, and links the logs that have no buffer.
void update_log_buffers(const NodeFiles& files, const PodRecord& record);
// Copies the buffers of exited containers to the data disk. False if the Pod has no buffers.
bool flush_log_buffers(const NodeFiles& files, const PodRecord& record);
// Removes a container's logs from the data disk, except for the current and the previous attempt.
void remove_old_logs(const NodeFiles& files, const std::string& uid, const ContainerState& state);

}  // namespace coracle::node
