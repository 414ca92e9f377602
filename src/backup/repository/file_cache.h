// SPDX-License-Identifier: GPL-2.0-or-later
// Local copies of a repository's index files, snapshots and packs of trees, so that a round does
// not download them again. They are as encrypted as the originals, and readers check them. The
// cache is optional: on a full disk, nothing is added.
#pragma once

#include <optional>

#include "archive/scratch_file.h"
#include "backup/repository/id.h"

namespace coracle::backup {

class FileCache {
 public:
  FileCache(port::Disk& disk, std::string directory)  // empty: there is no cache
      : disk_(disk),
        directory_(std::move(directory)) {}

  bool is_enabled() const { return !directory_.empty(); }
  std::optional<node::ScratchFile> open(const Id& id) const;
  void add(const Id& id, const node::ScratchFile& content);
  void remove(const Id& id);
  std::vector<Id> list() const;

 private:
  std::string path_of(const Id& id) const { return join({directory_, "/", id.text()}); }
  Result<> write(const Id& id, const node::ScratchFile& content);

  port::Disk& disk_;
  const std::string directory_;
};

}  // namespace coracle::backup
