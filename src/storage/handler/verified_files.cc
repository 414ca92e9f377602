// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/verified_files.h"

#include <algorithm>

#include "base/bytes.h"
#include "storage/handler/sync_wire.h"

namespace coracle::nodeapi {
namespace {

// With NUL between the components and two behind them, records sort in the order of the walk.
std::string verified_record(const ClaimEntry& entry) {
  std::string record = entry.name + "//";
  std::ranges::replace(record, '/', '\0');
  for (const uint64_t each : {entry.inode, entry.size, static_cast<uint64_t>(entry.changed.ns)})
    put_u64(record, each);
  return record;
}

}  // namespace

Result<> VerifiedFiles::open(port::Disk& disk, const std::string& path, bool has_earlier_pass) {
  if (has_earlier_pass) earlier_ = TRY(disk.open(path, port::OpenMode::kRead));
  TRY(disk.remove(path));
  own_ = TRY(disk.open(path, port::OpenMode::kAppend));
  return {};
}

bool VerifiedFiles::was_verified(const ClaimEntry& entry) {
  const std::string wanted = verified_record(entry);
  while (earlier_ != nullptr && record_ < wanted) {
    if (!read_record()) earlier_.reset();
  }
  return earlier_ != nullptr && record_ == wanted;
}

bool VerifiedFiles::read_record() {
  char length[4] = {};
  if (!earlier_->read_at(offset_, length, sizeof length)) return false;
  record_.assign(std::min<size_t>(get_u32(length), 2 * kClaimPathBytesMax), '\0');
  offset_ += sizeof length + record_.size();
  return !record_.empty() &&
         earlier_->read_at(offset_ - record_.size(), record_.data(), record_.size());
}

Result<> VerifiedFiles::add(const ClaimEntry& entry) {
  std::string field;
  put_text(field, verified_record(entry));
  return own_->append(field);
}

}  // namespace coracle::nodeapi
