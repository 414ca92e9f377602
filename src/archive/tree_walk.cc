// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/tree_walk.h"

#include <utility>

#include "archive/layer_stack.h"
#include "archive/volume_entry.h"
#include "base/bytes.h"

namespace coracle::nodeapi {
namespace {

constexpr size_t kAttributeBytesMax = 128 * 1024;
// In the order of port::FileType.
constexpr node::TarType kTarTypes[] = {node::TarType::kFile,        node::TarType::kDirectory,
                                       node::TarType::kSymlink,     node::TarType::kCharacterDevice,
                                       node::TarType::kBlockDevice, node::TarType::kFifo};

Error unsupported_entry(std::string_view path, const char* what) {
  return fail(Code::kBadRequest, join({path.substr(0, 200), ": ", what}));
}

}  // namespace

Result<port::FileStat> stat_entry(port::Tree& tree, const std::string& path) {
  if (path.size() <= kClaimPathBytesMax) return tree.stat(path);
  return unsupported_entry(path, "a path of more than 4090 bytes is not supported");
}

Result<> describe_entry(port::Tree& tree, const port::FileStat& stat, node::TarEntry& entry) {
  entry.type = kTarTypes[static_cast<size_t>(stat.type)];
  entry.mode = stat.mode;
  entry.uid = stat.uid;
  entry.gid = stat.gid;
  entry.size = stat.type == port::FileType::kFile ? stat.size : 0;
  entry.modified = stat.modified;
  entry.device_major = stat.device_major;
  entry.device_minor = stat.device_minor;
  if (stat.type == port::FileType::kSymlink) entry.link = TRY(tree.read_link(entry.name));
  entry.attributes = TRY(node::portable_attributes(tree, entry.name));
  size_t attribute_bytes = 0;
  for (const auto& [name, value] : entry.attributes)
    attribute_bytes += name.size() + value.size();
  if (entry.attributes.size() > node::kTarAttributesMax || attribute_bytes > kAttributeBytesMax)
    return unsupported_entry(entry.name,
                             "more than 64 extended attributes, or 128 KiB, are not supported");
  if (entry.size > node::kTarFileBytesMax)
    return unsupported_entry(entry.name, "a file of more than 1 TiB is not supported");
  return {};
}

Result<bool> TreeWalk::next(ClaimEntry& entry) {
  while (!has_started_ || !directories_.empty()) {
    entry = {};
    const bool is_repeated = std::exchange(repeats_, false);
    if (std::exchange(has_started_, true)) {
      const std::string name = is_repeated ? directories_.position() : TRY(directories_.peek());
      if (name.empty()) {
        directories_.leave();
        continue;
      }
      directories_.move_to(name);
      entry.name = node::child_path(directories_.path(), name);
    }
    const Result<> described = describe(entry);
    if (described) return true;
    if (entry.name.empty() || !has_vanished(described.error())) return described.error();
    repeats_ = !is_repeated;
  }
  return false;
}

Result<> TreeWalk::describe(ClaimEntry& entry) {
  const port::FileStat stat = TRY(stat_entry(tree_, entry.name));
  if (stat.type == port::FileType::kSocket) return fail(Code::kNotFound, {});
  TRY(describe_entry(tree_, stat, entry));
  entry.inode = stat.inode;
  entry.changed = stat.changed;
  entry.is_sparse = stat.allocated < entry.size;
  if (stat.type == port::FileType::kDirectory)
    directories_.enter(entry.name);
  else if (stat.links > 1 &&
           stat.type != port::FileType::kCharacterDevice)  // a whiteout of overlayfs
    return resolve_hard_link(entry, stat);
  return {};
}

// The time is part of the key because a new file may get the inode of a deleted one.
Result<> TreeWalk::resolve_hard_link(ClaimEntry& entry, const port::FileStat& stat) {
  std::string identity;
  for (const uint64_t each : {stat.inode, stat.file_system, static_cast<uint64_t>(stat.changed.ns)})
    put_u64(identity, each);
  std::string first = TRY(links_.find(identity));
  if (first.empty()) return links_.set(identity, entry.name);
  entry.type = node::TarType::kHardLink;
  entry.link = std::move(first);
  entry.size = 0;
  entry.attributes.clear();
  return {};
}

}  // namespace coracle::nodeapi
