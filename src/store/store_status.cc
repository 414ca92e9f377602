// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/store_status.h"

#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "store/backup/fence.h"

namespace coracle::store {

StoreStatus::StoreStatus(StoreParts& parts, Listener& listener)
    : parts_(parts),
      listener_(listener) {}

// After a failed write or sync nothing is acknowledged any more: what reached the disk is unknown,
// and trying again would prove nothing. The others go on without this member.
void StoreStatus::fail_for_good(const Error& error) {
  if (failed_) return;
  failed_ = true;
  if (gone_) return;
  log_line(Level::kError,
           damage_.empty() ? "store: disk failed, read-only until restart"
                           : "store: damaged, read-only until it is repaired",
           {kv("error", error.message)});
  listener_.on_failed();
  schedule_turn();
}

void StoreStatus::fail_as_damaged(std::string_view why) {
  ASSERT(!why.empty());
  damage_ = why;
  fail_for_good(fail(Code::kCorrupt, damage_));
}

void StoreStatus::on_removed() {
  if (stopped() || removed_) return;
  removed_ = true;
  LOG(kError, "store: this member was removed", kv("error", removal().message));
  schedule_turn();
}

// This member stops serving at once. The fence is on disk before the daemon looks for it, because
// both use the database's queue.
void StoreStatus::on_superseded(uint64_t later_cluster) {
  if (gone_ || std::exchange(superseded_by_, later_cluster) == later_cluster) return;
  const auto write = [&disk = parts_.disk, directory = parts_.options.directory, later_cluster] {
    return fenced_by(directory, disk) == later_cluster ? Result<>()
                                                       : fence(directory, later_cluster, disk);
  };
  parts_.database_queue.submit(
      port::make_job(port::IfCancelled::kRun, write, [](const Result<>& kept) {
        if (!kept)
          LOG(kError, "store: cannot write the former-member marker",
              kv("error", kept.error().message));
      }));
  LOG(kError, "store: the cluster was reset or restored without this server");
  removed_ = true;

  schedule_turn();
}

Error StoreStatus::removal() const {
  const std::string remedy = superseded_by_ != 0
                                 ? join({"move ", parts_.options.directory, " away"})
                                 : "run `coracle reset --keep-claims`";
  return fail(Code::kUnavailable,
              join({"this server (member ", std::to_string(parts_.identity.member),
                    ") was removed from the cluster; to rejoin, ", remedy,
                    " and start it with --join and --token"}));
}

}  // namespace coracle::store
