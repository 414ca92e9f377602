// SPDX-License-Identifier: GPL-2.0-or-later
// The audit log on disk: lines are gathered in memory and written together, at the latest after
// 30 s, so that flash sees few and large writes. Two files take turns; both together stay within
// the given size. Lines that find the memory full are dropped and counted in the next one written.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "apiserver/audit.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::daemon {

class AuditLog final : public apiserver::AuditSink, port::Alarm {
 public:
  AuditLog(
      port::Clock& clock, port::Disk& disk, port::JobQueue& lane, std::string path, size_t bytes);
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  void on_audit(std::string_view line) override;
  void flush();

 private:
  class Write;
  void on_alarm(port::Timer&) override { flush(); }

  port::Disk& disk_;
  port::JobQueue& lane_;
  port::Clock& clock_;
  const std::unique_ptr<port::Timer> timer_;
  const std::string path_;
  const size_t bytes_max_;  // of one file
  std::string gathered_;
  uint64_t dropped_ = 0;
};

}  // namespace coracle::daemon
