// SPDX-License-Identifier: GPL-2.0-or-later
// A directory as the place of backups. It stays open, so nothing is written beneath its mount point
// if the disk goes away meanwhile.
#pragma once

#include "backup/repository/object_store.h"
#include "backup/repository/rate_limit.h"

namespace coracle::backup {

class DirectoryStore final : public ObjectStore {
 public:
  DirectoryStore(port::Disk& disk,
                 std::unique_ptr<port::Tree> tree,
                 std::string path,
                 port::JobContext& context,
                 Wall now,
                 RateLimit rate)
      : disk_(disk),
        tree_(std::move(tree)),
        path_(std::move(path)),
        context_(context),
        opened_wall_(now),
        rate_(rate) {}

  Result<> put(std::string_view path,
               const node::ScratchFile& body,
               std::string_view sha256) override;
  Result<> get(std::string_view path, port::Extent range, node::ScratchFile& out) override;
  Result<bool> exists(std::string_view path) override;
  Result<> remove(std::string_view path) override;
  Result<ObjectPage> list_page(std::string_view prefix,
                               Listing listing,
                               std::string_view token) override;
  Wall now() const override { return opened_wall_ + (context_.now() - opened_); }
  uint64_t room() const override;
  std::string url_of(std::string_view path) const override;

 private:
  Result<> make_parents(const std::string& path);
  Result<> sync_parent(const std::string& path);
  Result<> remove_abandoned_files(const std::string& new_file);
  Result<> write_whole(const std::string& path,
                       const std::string& unfinished,
                       const node::ScratchFile& body);

  port::Disk& disk_;
  const std::unique_ptr<port::Tree> tree_;
  const std::string path_;
  port::JobContext& context_;
  const Wall opened_wall_;
  const Mono opened_ = context_.now();
  RateLimit rate_;
  bool has_written_ = false;
};

}  // namespace coracle::backup
