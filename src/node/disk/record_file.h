// SPDX-License-Identifier: GPL-2.0-or-later
// Writes a small JSON file that changes often and is rarely synced.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

enum class Writeback : uint8_t { kLater, kNow };

// A text that fits one block is padded with spaces and written in place, so the page cache merges
// its changes into one write to flash. Replacing the file would write each of them, and metadata.
// A process that dies leaves the old text or the new one.
Result<> write_record_file(port::Disk& disk,
                           const std::string& path,
                           std::string_view text,
                           Writeback writeback);

// Makes the record in this directory of a Pod durable, on the job queue.
void sync_record_later(port::JobQueue& job_queue, port::Disk& disk, std::string directory);

// A deferred record lies in the Pod's run directory, and replaces only the record on the data disk
// that has this checksum: the daemon may have died after it wrote a newer one there.
uint32_t record_checksum(std::string_view text);
Result<> defer_record(port::Disk& disk,
                      const std::string& run_directory,
                      uint32_t replaced_checksum,
                      std::string_view text);
void remove_deferred_record(port::Disk& disk, const std::string& run_directory);
// The newer of the two.
Result<std::string> read_pod_record(port::Disk& disk,
                                    const std::string& data_directory,
                                    const std::string& run_directory);

}  // namespace coracle::node
