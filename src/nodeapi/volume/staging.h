// SPDX-License-Identifier: GPL-2.0-or-later
// The directory <claim>.transfer beside that of a claim, where a copy grows until it is renamed
// into place. It holds the copy <id>, the empty file <id>.sealed once that is whole and durable,
// and "old", the data to be deleted. Every step blocks, and can be repeated after a power cut.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "port/disk.h"

namespace coracle::nodeapi {

inline constexpr std::string_view kStagingSuffix = ".transfer";
inline constexpr std::string_view kKeptCopySuffix = ".old-";  // followed by the ID

enum class OldData : uint8_t { kKeep, kDelete };

class Staging {
 public:
  Staging(port::Disk& disk, const std::string& claim, const std::string& id);

  const std::string& directory() const { return directory_; }
  // Removes the seal and what other transfers have left, but keeps the copy of this one.
  Result<> prepare();
  Result<std::unique_ptr<port::Tree>> open_copy() { return disk_.tree(copy_); }
  Result<> seal();
  Result<> check_sealed();
  Result<> check_claim_is_empty();
  Result<> install(OldData old);
  Result<> set_claim_aside(OldData old);
  Result<> remove();

 private:
  Result<> rename_durably(const std::string& from, const std::string& to);

  port::Disk& disk_;
  const std::string claim_;
  const std::string id_;
  const std::string parent_;
  const std::string directory_;
  const std::string copy_;
  const std::string seal_;
};

}  // namespace coracle::nodeapi
