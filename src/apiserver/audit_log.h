// SPDX-License-Identifier: GPL-2.0-or-later
// Shares the audit log out. What an owner writes beyond its share goes to a second, smaller log, so
// a flood of requests displaces only the records of floods.
#pragma once

#include <string>
#include <string_view>

#include "apiserver/audit.h"
#include "apiserver/audit_file.h"
#include "budget/rate_limit.h"

namespace coracle::apiserver {

class AuditLog final : public AuditSink {
 public:
  AuditLog(port::Clock& clock,
           port::Disk& disk,
           port::JobQueue& queue,
           const std::string& path,
           size_t bytes);

  void on_audit(std::string_view line, const budget::Owner& owner) override;
  void flush();

 private:
  bool take_share(const budget::Owner& owner, size_t bytes);

  port::Clock& clock_;
  AuditFile main_;
  AuditFile overflow_;
  budget::RateLimit users_;
  budget::RateLimit addresses_;
  // All unauthenticated clients together get a part of each file, and so can never rotate it.
  const size_t unauthenticated_bytes_max_;
  size_t unauthenticated_bytes_ = 0;
  uint64_t rotations_seen_ = 0;
};

}  // namespace coracle::apiserver
