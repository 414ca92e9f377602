// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/audit_log.h"

#include <utility>

#include "budget/refusals.h"

namespace coracle::apiserver {
namespace {

constexpr Duration kRefillTime = minutes(6 * 60);

}  // namespace

AuditLog::AuditLog(port::Clock& clock,
                   port::Disk& disk,
                   port::JobQueue& queue,
                   const std::string& path,
                   size_t bytes)
    : clock_(clock),
      main_(clock, disk, queue, path, bytes / 4 * 3),
      overflow_(clock, disk, queue, path + ".overflow", bytes / 4),
      users_({bytes / 4, kRefillTime}),
      addresses_({bytes / 128, kRefillTime}),
      unauthenticated_bytes_max_(bytes / 32) {}

bool AuditLog::take_share(const budget::Owner& owner, size_t bytes) {
  if (owner.tier == budget::Tier::kReserved && !owner.name.starts_with("system:node:")) return true;
  const bool is_anonymous = owner.tier == budget::Tier::kUnauthenticated;
  if (std::exchange(rotations_seen_, main_.rotations()) != main_.rotations())
    unauthenticated_bytes_ = 0;
  if (is_anonymous && unauthenticated_bytes_ + bytes > unauthenticated_bytes_max_) return false;
  budget::RateLimit& limit = is_anonymous ? addresses_ : users_;
  if (!limit.allows(owner.name, clock_.now(), bytes)) return false;
  limit.spend(owner.name, clock_.now(), bytes);
  if (is_anonymous) unauthenticated_bytes_ += bytes;
  return true;
}

void AuditLog::on_audit(std::string_view line, const budget::Owner& owner) {
  if (take_share(owner, line.size())) return main_.append(line);
  budget::count_refusal("audit_bytes", owner.tier, owner.name);
  overflow_.append(line);
}

void AuditLog::flush() {
  main_.flush();
  overflow_.flush();
}

}  // namespace coracle::apiserver
