// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/volume_entry.h"

#include <algorithm>

#include "archive/rooted_path.h"

namespace coracle::node {
namespace {

constexpr std::string_view kAclAttributes = "system.posix_acl_";

bool is_portable_attribute(std::string_view name) {
  return name.starts_with("user.") || name.starts_with("trusted.") ||
         name.starts_with(kAclAttributes) || name == "security.capability";
}

// As makedev(3), for the 12 and 20 bits that Linux has.
uint64_t device_number(const TarEntry& entry) {
  return (entry.device_major & 0xFFF) << 8 | (entry.device_minor & 0xFF) |
         (entry.device_minor & 0xFFF00) << 12;
}

}  // namespace

Result<port::Attributes> portable_attributes(port::Tree& tree, const std::string& path) {
  Result<port::Attributes> all = tree.attributes(path);
  if (all) std::erase_if(*all, [](const auto& each) { return !is_portable_attribute(each.first); });
  return all;
}

Result<> adapt_archived_entry(TarEntry& entry) {
  bool has_binary_acl = false;
  for (auto& [name, value] : entry.attributes) {
    has_binary_acl = has_binary_acl || name.starts_with(kAclAttributes);
    for (size_t at = name.find('%'); at != std::string::npos; at = name.find('%', at + 1)) {
      const std::string_view escape = std::string_view(name).substr(at, 3);
      if (escape == "%3D" || escape == "%25") name.replace(at, 3, escape == "%3D" ? "=" : "%");
    }
  }
  const char* refusal = nullptr;
  if (has_parent_component(entry.name)) refusal = "a name must not contain \"..\"";
  if (entry.has_more_attributes) refusal = "more than 64 extended attributes are not supported";
  if (entry.has_text_acl && !has_binary_acl)
    refusal = "ACLs in the format of `tar --acls` are not supported; use `tar --xattrs` instead";
  if (entry.omits_files)
    refusal =
        "this incremental archive lacks the files that had not changed; unpack the whole series "
        "with tar, and import an archive of the result";
  if (refusal != nullptr) return fail(Code::kBadRequest, refusal);
  return {};
}

Result<> create_without_content(port::Tree& tree, const std::string& path, const TarEntry& entry) {
  if (entry.type == TarType::kDirectory && tree.make_directory(path, 0700)) return {};
  TRY(tree.remove(path));
  if (entry.type == TarType::kDirectory) return tree.make_directory(path, 0700);
  if (entry.type == TarType::kSymlink) return tree.make_symlink(entry.link, path);
  const port::FileType type = entry.type == TarType::kFifo ? port::FileType::kFifo
                              : entry.type == TarType::kBlockDevice
                                  ? port::FileType::kBlockDevice
                                  : port::FileType::kCharacterDevice;
  return tree.make_node(path, type, 0600, device_number(entry));
}

// The owner comes first, because changing it clears set-id bits and capabilities. A new file may
// have inherited an ACL, which is removed.
Result<> restore_metadata(port::Tree& tree, const std::string& path, const TarEntry& entry) {
  const port::FileStat stat = TRY(tree.stat(path));
  const bool has_owner = stat.uid == entry.uid && stat.gid == entry.gid;
  if (!has_owner) TRY(tree.set_owner(path, entry.uid, entry.gid));
  if (entry.type != TarType::kSymlink && (!has_owner || stat.mode != entry.mode))
    TRY(tree.set_mode(path, entry.mode));
  const port::Attributes present = TRY(portable_attributes(tree, path));
  for (const auto& each : present) {
    if (std::ranges::count(entry.attributes, each) == 0)
      TRY(tree.remove_attribute(path, each.first));
  }
  for (const auto& each : entry.attributes) {
    if (is_portable_attribute(each.first) && std::ranges::count(present, each) == 0)
      TRY(tree.set_attribute(path, each.first, each.second));
  }
  if (stat.modified == entry.modified) return {};
  return tree.set_modified(path, entry.modified);
}

}  // namespace coracle::node
