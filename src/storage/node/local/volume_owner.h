// SPDX-License-Identifier: GPL-2.0-or-later
// Gives the volumes of a pod's claims to its fsGroup, as upstream pkg/volume/volume_linux.go: the
// group owns all files and may read and write them, new ones inherit it. Walks on the unpack job
// queue.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "port/disk.h"
#include "port/jobs.h"
#include "storage/node/volumes/claims.h"

namespace coracle::node {

class OwnerListener {
 public:
  virtual void on_owned(const std::string& volume, const Result<>& outcome) = 0;

 protected:
  ~OwnerListener() = default;
};

class VolumeOwner {
 public:
  VolumeOwner(port::Disk& disk, port::JobQueues& queues, OwnerListener& listener)
      : disk_(disk),
        queues_(queues),
        listener_(listener) {}

  // True when all of them are done; else on_owned() tells of each.
  bool ensure(json::Node pod, const std::vector<GroupVolume>& volumes);
  bool is_walking() const { return jobs_.is_pending(); }

 private:
  class Walk;
  port::Disk& disk_;
  port::JobQueues& queues_;
  OwnerListener& listener_;
  std::vector<std::string> done_;  // names of volumes
  std::vector<std::string> under_way_;
  std::unique_ptr<port::JobQueue> job_queue_;  // The Pod's volumes may be on a disk of their own.
  port::JobHandle jobs_;
};

}  // namespace coracle::node
