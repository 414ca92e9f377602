// SPDX-License-Identifier: GPL-2.0-or-later
// The directory in which the copy of a transfer grows until it takes the claim's place. It holds
// the copy <id>, the file <id>.sealed once that is whole and durable, "old", the data that it has
// replaced, and "moved", those that another node has taken over.
//
// Normally it is <claim>.transfer, and the copy is renamed into place. A claim that cannot be
// renamed, such as a mount point, has it in .coracle/transfer, and its top entries are exchanged
// one by one. Pods may write to such a claim, so all paths are resolved beneath it. Every step
// blocks, and can be repeated after a power cut.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "port/disk.h"

namespace coracle::nodeapi {

inline constexpr std::string_view kStagingSuffix = ".transfer";

enum class InstallMethod : uint8_t { kRename, kInPlace };

Result<InstallMethod> install_method(port::Disk& disk, const std::string& claim);
// Whether an entry at the top of a claim is data. lost+found belongs to the file system.
bool is_claim_data(port::Tree& claim, std::string_view name);

class Staging {
 public:
  Staging(port::Disk& disk,
          const std::string& claim,
          const std::string& id,
          InstallMethod method = InstallMethod::kRename);

  // The directory that it works in: the one above the claim, or the claim's own. Relative paths in
  // this class start there.
  const std::string& home() const { return home_; }
  std::string directory() const { return home_ + "/" + directory_; }
  std::string replaced() const { return directory_ + "/old"; }  // relative
  bool has_replaced_data();

  // Removes the seal and what other transfers have left, but keeps the copy of this one.
  Result<> prepare();
  Result<std::unique_ptr<port::Tree>> open_copy();
  Result<> inherit_root();                        // The copy gets the claim's owner and mode.
  Result<> unwrap(const std::string& folder);     // That folder of the copy becomes the copy.
  Result<> seal(const std::string& source = {});  // A relative `source` stands for the copy.
  Result<> check_sealed();
  Result<> check_claim_is_empty();
  Result<> install();
  Result<> set_moved_claim_aside();
  Result<> remove();  // with the replaced data, unless they were taken away

 private:
  Result<std::unique_ptr<port::Tree>> open_home() { return disk_.tree(home_); }
  Result<std::string> read_small_file(port::Tree& home, const std::string& path);
  Result<> write_small_file(port::Tree& home, const std::string& path, std::string_view text);
  Result<> install_in_place(port::Tree& home, const std::string& source);
  Result<> rename_durably(port::Tree& home, const std::string& from, const std::string& to);

  port::Disk& disk_;
  const InstallMethod method_;
  const std::string id_;
  std::string home_;
  std::string claim_;  // These are relative.
  std::string directory_;
  std::string copy_;
};

}  // namespace coracle::nodeapi
