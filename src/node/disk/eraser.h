// SPDX-License-Identifier: GPL-2.0-or-later
// Erases entries of a directory without leaving it: it follows no link and enters no mount.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "port/disk.h"

namespace coracle::node {

// Whether `entry` is one of these space-separated names, or one with a suffix that Coracle gives,
// as "agent.json.new" and "audit.log.1". A user's "storage.tar" is none.
bool is_named_entry(std::string_view names, std::string_view entry);

class Eraser {
 public:
  static Result<Eraser> open(port::Disk& disk, const std::string& directory);

  // Each takes the entries that is_named_entry() accepts. They go on after an error, and return the
  // first. The second overwrites the files before it removes them.
  Result<> remove(std::string_view names);
  Result<> shred(std::string_view names);
  Result<> shred_backups();  // Other files in the directory `backups` stay.

  // A line for each mount that was skipped, and for each link whose content lives on.
  const std::vector<std::string>& skipped() const { return skipped_; }

 private:
  Eraser(std::string directory, std::unique_ptr<port::Tree> tree, std::vector<std::string> mounts);
  Result<> erase_named(std::string_view names, bool overwrites);
  Result<> erase(const std::string& path, bool overwrites);

  std::string directory_;
  std::unique_ptr<port::Tree> tree_;
  std::vector<std::string> mounts_;  // relative to the directory
  std::vector<std::string> skipped_;
};

}  // namespace coracle::node
