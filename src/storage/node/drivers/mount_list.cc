// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/drivers/mount_list.h"

#include "json/checksum.h"

namespace coracle::node {
namespace {

constexpr int64_t kMountListFormat = 1;
constexpr json::ChecksumFormat kMountListChecksum{.required_with = "format"};
constexpr std::pair<std::string_view, std::string VolumeMount::*> kMountTexts[] = {
    {"user", &VolumeMount::user},
    {"name", &VolumeMount::name},
    {"driver", &VolumeMount::driver},
    {"handle", &VolumeMount::handle}};

}  // namespace

std::string mount_list_text(const std::vector<VolumeMount>& mounts) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("format", kMountListFormat);
  const json::Node rows = root.array("mounts");
  for (const VolumeMount& mount : mounts) {
    const json::Node row = rows.append_object();
    for (const auto& [key, member] : kMountTexts)
      row.set(key, std::string_view(mount.*member));
    row.set("block", mount.is_block);
    row.set("inline", mount.is_inline);
  }
  return json::write_checked(root, kMountListChecksum);
}

Result<std::vector<VolumeMount>> parse_mount_list(std::string_view text) {
  json::Tree tree;
  const json::Node root = TRY(json::parse_checked(tree, text, kMountListChecksum));
  if (root["format"].integer() != kMountListFormat) return fail(Code::kCorrupt, "unknown format");
  std::vector<VolumeMount> mounts;
  for (const json::Node row : root["mounts"]) {
    VolumeMount& mount = mounts.emplace_back();
    for (const auto& [key, member] : kMountTexts)
      mount.*member = row[key].string();
    mount.is_block = row["block"].boolean();
    mount.is_inline = row["inline"].boolean();
  }
  return mounts;
}

}  // namespace coracle::node
