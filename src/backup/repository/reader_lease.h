// SPDX-License-Identifier: GPL-2.0-or-later
// A file that asks the writer to let no backup expire while a command reads one. It counts only for
// a few minutes, so a command that is killed delays little. All calls block.
#pragma once

#include "backup/repository/repository.h"

namespace coracle::backup {

class ReaderLease {
 public:
  explicit ReaderLease(Repository& repository);
  ~ReaderLease();
  ReaderLease(const ReaderLease&) = delete;
  ReaderLease& operator=(const ReaderLease&) = delete;

  void renew();  // if that is due. A repository that cannot be written is read without a lease.

  static Result<bool> is_any_held(Repository& repository);  // It removes those that have ended.

 private:
  Repository& repository_;
  std::string path_;
  std::optional<Mono> renewed_at_;
};

}  // namespace coracle::backup
