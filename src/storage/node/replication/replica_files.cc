// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/replication/replica_files.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr uint64_t kImageUnit = uint64_t{1} << 20;
constexpr std::pair<std::string_view, std::string ReplicaAttachment::*> kAttachmentTexts[] = {
    {"session", &ReplicaAttachment::session},
    {"loopDevice", &ReplicaAttachment::loop_device},
    {"connection", &ReplicaAttachment::connection},
    {"ownEndpoint", &ReplicaAttachment::own_endpoint},
    {"peerEndpoint", &ReplicaAttachment::peer_endpoint}};

bool has_name(const std::vector<std::string>& names, int64_t id, std::string_view suffix) {
  return std::ranges::count(names, join({std::to_string(id), suffix})) > 0;
}

std::vector<int64_t> former_ids(const std::vector<std::string>& names,
                                int64_t id,
                                int64_t newest_id) {
  std::vector<int64_t> ids;
  for (const std::string_view name : names) {
    const int64_t other = parse_signed(name.substr(0, name.rfind('.'))).value_or(id);
    if (name.ends_with(".img") && other != id && other < newest_id &&
        !has_name(names, other, ".ahead"))
      ids.push_back(other);
  }
  return ids;
}

std::string this_boot(port::Disk& disk) {
  const Result<std::string> id = disk.read_file("/proc/sys/kernel/random/boot_id", 64);
  return id ? std::string(trim(*id)) : std::string();
}

}  // namespace

Result<ReplicaFiles> list_replica_files(port::Disk& disk,
                                        const ReplicaPaths& paths,
                                        int64_t id,
                                        int64_t newest_id) {
  const Result<std::vector<std::string>> names = disk.list(paths.data);
  if (!names && names.error().code == Code::kNotFound) return ReplicaFiles();
  if (!names) return names.error();
  const bool has_image = has_name(*names, id, ".img");
  return ReplicaFiles{has_image, has_image && has_name(*names, id, ".ahead"),
                      !former_ids(*names, id, newest_id).empty(), true};
}

Result<> remove_former_replicas(port::Disk& disk,
                                const ReplicaPaths& paths,
                                int64_t id,
                                int64_t newest_id) {
  const std::vector<std::string> names = TRY(disk.list(paths.data));
  const std::vector<int64_t> ids = former_ids(names, id, newest_id);
  for (const int64_t former : ids)
    TRY(disk.remove(paths.image(former)));
  return ids.size() == names.size() ? disk.remove_directory(paths.data) : Result<>();
}

ReplicaAttachment read_attachment(port::Disk& disk, const ReplicaPaths& paths) {
  const Result<std::string> text = disk.read_file(paths.attachment());
  json::Tree tree;
  if (!text || !tree.parse(*text) || tree.root()["boot"].string() != this_boot(disk)) return {};
  const json::Node root = tree.root();
  ReplicaAttachment attachment{root["id"].integer(), root["minor"].integer()};
  for (const auto& [key, member] : kAttachmentTexts)
    attachment.*member = root[key].string();
  return attachment;
}

Result<> write_attachment(port::Disk& disk,
                          const ReplicaPaths& paths,
                          const ReplicaAttachment& attachment) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("boot", this_boot(disk));
  root.set("id", attachment.id);
  root.set("minor", attachment.minor);
  for (const auto& [key, member] : kAttachmentTexts)
    root.set(key, attachment.*member);
  TRY(disk.make_directories(paths.run));
  return disk.replace_file(paths.attachment(), json::write(root), 0600);
}

// The bitmap has a bit for each 4 KiB, and the rest takes 36 KiB.
uint64_t image_bytes_for(int64_t file_system_bytes) {
  const auto bytes = static_cast<uint64_t>(file_system_bytes);
  const uint64_t metadata = bytes / 32000 + (uint64_t{64} << 10);
  return (bytes + metadata + kImageUnit - 1) / kImageUnit * kImageUnit;
}

Result<uint64_t> find_image_end(port::File& image) {
  constexpr uint64_t kMagicBeforeEnd = 4096 - 60;  // in the superblock, which is the last 4 KiB
  for (uint64_t end = TRY(image.size()) / kImageUnit * kImageUnit; end > 0; end -= kImageUnit) {
    char bytes[4] = {};
    TRY(image.read_at(end - kMagicBeforeEnd, bytes, sizeof bytes));
    const std::string_view magic(bytes, sizeof bytes);
    if (magic == "\x83\x74\x02\x6b" || magic == "\x83\x74\x02\x6c") return end;  // clean, unclean
  }
  return fail(Code::kCorrupt, "it has no DRBD metadata");
}

}  // namespace coracle::node
