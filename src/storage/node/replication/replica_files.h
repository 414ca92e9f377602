// SPDX-License-Identifier: GPL-2.0-or-later
// The files of one volume's replicas on this node (docs/formats.md). Those in the data directory
// are used by jobs only.
#pragma once

#include <string>

#include "port/disk.h"
#include "storage/node/local/kept_store.h"
#include "storage/node/replication/replica_plan.h"

namespace coracle::node {

inline constexpr const char* kReplicaContent = "/data";  // in its file system

struct ReplicaPaths {
  ReplicaPaths(const std::string& data_directory,
               const std::string& run_directory,
               const std::string& volume)
      : data(data_directory + kReplicasDirectory + "/" + volume),
        run(run_directory + kReplicasDirectory + "/" + volume) {}

  std::string image(int64_t id) const { return data + "/" + std::to_string(id) + ".img"; }
  std::string ahead_mark(int64_t id) const { return data + "/" + std::to_string(id) + ".ahead"; }
  std::string attachment() const { return run + "/attachment"; }
  std::string mount_point() const { return run + "/mount"; }
  // What users see. It has no lost+found, and an import can replace it.
  std::string content() const { return mount_point() + kReplicaContent; }

  std::string data;
  std::string run;
};

// `id` is that of this node's replica, or -1. A former one is older than `newest_id`.
Result<ReplicaFiles> list_replica_files(port::Disk& disk,
                                        const ReplicaPaths& paths,
                                        int64_t id,
                                        int64_t newest_id);
Result<> remove_former_replicas(port::Disk& disk,
                                const ReplicaPaths& paths,
                                int64_t id,
                                int64_t newest_id);

// That of an earlier boot counts as none.
ReplicaAttachment read_attachment(port::Disk& disk, const ReplicaPaths& paths);
Result<> write_attachment(port::Disk& disk,
                          const ReplicaPaths& paths,
                          const ReplicaAttachment& attachment);

uint64_t image_bytes_for(int64_t file_system_bytes);  // with DRBD's metadata
// Where the metadata end. After a power cut during a growth, that is not the end of the file.
Result<uint64_t> find_image_end(port::File& image);

}  // namespace coracle::node
