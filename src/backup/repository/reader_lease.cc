// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/reader_lease.h"

namespace coracle::backup {
namespace {

constexpr std::string_view kReaderFolder = "readers/";
constexpr Duration kLeaseTime = minutes(10);
constexpr Duration kRenewAfter = minutes(2);

}  // namespace

ReaderLease::ReaderLease(Repository& repository) : repository_(repository) {
  Id name;
  repository.context().job.random().fill(name.bytes.data(), name.bytes.size());
  path_ = repository.path_of(kReaderFolder, name);
  renew();
}

ReaderLease::~ReaderLease() {
  static_cast<void>(repository_.store().remove(path_));
}

void ReaderLease::renew() {
  const Mono now = repository_.context().job.now();
  if (renewed_at_ && now - *renewed_at_ < kRenewAfter) return;
  renewed_at_ = now;
  static_cast<void>(
      repository_.store().put_small(path_, rfc3339(repository_.store().now()) + "\n"));
}

// A directory dates its files by the device's clock, which may be wrong. So the time is in the
// file.
Result<bool> ReaderLease::is_any_held(Repository& repository) {
  bool is_held = false;
  bool may_remove = true;
  for (const Id& id : TRY(repository.list(kReaderFolder))) {
    const Result<std::string> text =
        repository.store().get_small(repository.path_of(kReaderFolder, id), {0, 64});
    if (!text && text.error().code != Code::kNotFound) return text.error();
    const Wall renewed = parse_rfc3339(text ? trim(*text) : "").value_or(Wall());
    if (std::abs((repository.store().now() - renewed).seconds()) < kLeaseTime.seconds())
      is_held = true;
    else if (may_remove)
      may_remove = repository.remove(kReaderFolder, id).has_value();
  }
  return is_held;
}

}  // namespace coracle::backup
