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

#include "base/callback.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "storage/node/volumes/claims.h"

namespace coracle::node {

class VolumeOwner {
 public:
  VolumeOwner(port::Disk& disk,
              port::JobQueues& queues,
              Callback<const std::string&, const Result<>&> on_owned)
      : disk_(disk),
        queues_(queues),
        on_owned_(std::move(on_owned)) {}

  // True when all of them are done; otherwise `on_owned` is called for each.
  bool ensure(json::Node pod, const std::vector<GroupVolume>& volumes);
  bool is_walking() const { return jobs_.is_pending(); }

 private:
  class Walk;
  port::Disk& disk_;
  port::JobQueues& queues_;
  Callback<const std::string&, const Result<>&> on_owned_;
  std::vector<std::string> done_;  // names of volumes
  std::vector<std::string> under_way_;
  std::unique_ptr<port::JobQueue> job_queue_;  // The Pod's volumes may be on a disk of their own.
  port::JobHandle jobs_;
};

}  // namespace coracle::node
