// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/disk/eraser.h"

#include <algorithm>

#include "base/bytes.h"
#include "node/disk/mount_table.h"
#include "port/erase.h"

namespace coracle::node {

namespace {

bool is_own_suffix(std::string_view suffix) {
  return parse_unsigned(suffix) ||
         has_word("new staged replaced download overflow erasing", ' ', suffix);
}

// By the head that store/backup/backup.h describes.
bool is_backup_file(port::Tree& tree, const std::string& path) {
  constexpr std::string_view kMagic = "CoracleB";
  const Result<port::FileStat> stat = tree.stat(path);
  if (!stat || stat->type != port::FileType::kFile) return false;
  if (path.ends_with(".backup.part")) return true;
  const Result<std::unique_ptr<port::File>> file = tree.open_regular(path, stat->inode);
  std::string head(kMagic.size(), '\0');
  return file && (*file)->read_at(0, head.data(), head.size()) && head == kMagic;
}

}  // namespace

bool is_named_entry(std::string_view names, std::string_view entry) {
  return std::ranges::any_of(split(names, ' '), [&](std::string_view name) {
    return entry == name ||
           (entry.starts_with(join({name, "."})) &&
            std::ranges::all_of(split(entry.substr(name.size() + 1), '.'), is_own_suffix));
  });
}

Eraser::Eraser(std::string directory,
               std::unique_ptr<port::Tree> tree,
               std::vector<std::string> mounts)
    : directory_(std::move(directory)),
      tree_(std::move(tree)),
      mounts_(std::move(mounts)) {}

Result<Eraser> Eraser::open(port::Disk& disk, const std::string& directory) {
  std::unique_ptr<port::Tree> tree = TRY(disk.tree(directory));
  return Eraser(directory, std::move(tree), TRY(mounts_below(disk, directory)));
}

Result<> Eraser::remove(std::string_view names) {
  return erase_named(names, false);
}

Result<> Eraser::shred(std::string_view names) {
  return erase_named(names, true);
}

Result<> Eraser::shred_backups() {
  const std::string backups = "backups";
  const Result<port::FileStat> stat = tree_->stat(backups);
  if (!stat) return {};
  if (stat->type == port::FileType::kSymlink || std::ranges::count(mounts_, backups) > 0)
    return erase(backups, false);
  if (stat->type != port::FileType::kDirectory) return {};
  for (const std::string& name : TRY(tree_->list(backups))) {
    const std::string path = join({backups, "/", name});
    if (is_backup_file(*tree_, path)) TRY(erase(path, true));
  }
  return TRY(tree_->list(backups)).empty() ? tree_->remove(backups) : Result<>();
}

Result<> Eraser::erase_named(std::string_view names, bool overwrites) {
  Result<> outcome;
  for (const std::string& entry : TRY(tree_->list("."))) {
    if (!is_named_entry(names, entry)) continue;
    Result<> erased = erase(entry, overwrites);
    if (outcome) outcome = std::move(erased);
  }
  return outcome;
}

Result<> Eraser::erase(const std::string& path, bool overwrites) {
  if (std::ranges::count(mounts_, path) > 0) {
    skipped_.push_back(join({directory_, "/", path, " is a mount"}));
    return {};
  }
  const port::FileStat stat = TRY(tree_->stat(path));
  // Users move a whole entry or one claim to another disk. Deeper links are those of images.
  const auto depth = std::ranges::count(path, '/');
  const bool may_be_moved =
      overwrites || depth == 0 || (depth == 1 && path.starts_with("storage/"));
  if (stat.type == port::FileType::kSymlink && may_be_moved) {
    skipped_.push_back(
        join({TRY(tree_->read_link(path)), " was the target of the link ", directory_, "/", path}));
  }
  if (overwrites && stat.type == port::FileType::kFile && stat.links > 1)
    skipped_.push_back(join({directory_, "/", path, " has another hard link"}));
  const bool has_mount = std::ranges::any_of(
      mounts_, [&](const std::string& mount) { return mount.starts_with(path + "/"); });
  Result<> outcome;
  if (stat.type == port::FileType::kDirectory && (has_mount || overwrites || path == "storage")) {
    for (const std::string& name : TRY(tree_->list(path))) {
      Result<> erased = erase(join({path, "/", name}), overwrites);
      if (outcome) outcome = std::move(erased);
    }
  }
  // A full copy-on-write file system cannot overwrite, and the file must go all the same.
  if (overwrites) static_cast<void>(port::overwrite_file(*tree_, path));
  return has_mount || !outcome ? outcome : tree_->remove(path);
}

}  // namespace coracle::node
