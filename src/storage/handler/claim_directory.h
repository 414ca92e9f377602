// SPDX-License-Identifier: GPL-2.0-or-later
// Makes the directory of a volume accessible for as long as this object lives. Its owner keeps it
// until all jobs that use the path have ended.
#pragma once

#include <string>

#include "base/callback.h"
#include "storage/handler/volume_host.h"

namespace coracle::nodeapi {

class ClaimDirectory final : port::Alarm {
 public:
  // `on_opened` is called once for each open(), never from inside it. The path need not exist.
  ClaimDirectory(const VolumeHost& host,
                 port::JobQueue& queue,
                 Callback<const Result<std::string>&> on_opened)
      : host_(host),
        queue_(queue),
        on_opened_(std::move(on_opened)),
        poll_(host.node.ports.clock.timer(*this)) {}
  ~ClaimDirectory();

  // For a volume that is on another node or gone, it is the place in this node's data directory.
  void open(const std::string& volume);
  bool is_opening() const { return jobs_.is_pending() || poll_->armed(); }
  // A replicated volume is no longer mounted here, so its path must not be used.
  bool is_lost() const { return !volume_.empty() && !mount(); }

 private:
  Result<std::string> mount() const;
  void mount_share(const port::NfsShare& share);
  void on_alarm(port::Timer&) override;

  const VolumeHost& host_;
  port::JobQueue& queue_;
  Callback<const Result<std::string>&> on_opened_;
  std::string volume_;  // if it is replicated
  std::string user_;
  std::unique_ptr<port::PrivateMount> share_;  // if it is an NFS volume
  Mono give_up_at_;
  std::unique_ptr<port::Timer> poll_;
  port::JobHandle jobs_;
};

}  // namespace coracle::nodeapi
