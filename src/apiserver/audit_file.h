// SPDX-License-Identifier: GPL-2.0-or-later
// One audit log on disk. Lines are gathered in memory and written together, at the latest after
// 30 s, so that flash sees few and large writes. Two files take turns; both together stay within
// the given size. While the disk hangs, lines that find the memory full are dropped and counted.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::apiserver {

class AuditFile final : port::Alarm {
 public:
  AuditFile(
      port::Clock& clock, port::Disk& disk, port::JobQueue& queue, std::string path, size_t bytes);

  void append(std::string_view line);
  void flush();
  uint64_t rotations() const { return rotations_; }

 private:
  void on_alarm(port::Timer&) override;
  void on_written(const Result<bool>& has_rotated);

  port::Clock& clock_;
  port::Disk& disk_;
  port::JobQueue& queue_;
  const std::unique_ptr<port::Timer> timer_;
  const std::string path_;
  const size_t file_bytes_max_;
  std::string gathered_;
  uint64_t dropped_ = 0;
  uint64_t rotations_ = 0;
  port::JobHandle writes_;
};

}  // namespace coracle::apiserver
