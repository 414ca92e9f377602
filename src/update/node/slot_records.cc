// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/node/slot_records.h"

#include "json/tree.h"

namespace coracle::node {
namespace {

// A damaged file holds no records. That costs an installation, and never reports a wrong bundle.
json::Node read_slot_records(port::Disk& disk, const std::string& path, json::Tree& tree) {
  const Result<std::string> text = disk.read_file(path);
  return text && tree.parse(*text) && tree.root().is_object() ? tree.root() : tree.make_object();
}

}  // namespace

std::optional<SlotRecord> read_slot_record(port::Disk& disk,
                                           const std::string& path,
                                           std::string_view slot,
                                           std::string_view fingerprint) {
  json::Tree tree;
  const json::Node record = read_slot_records(disk, path, tree)["slots"][slot];
  if (!record || record["fingerprint"].string() != fingerprint) return {};
  return SlotRecord{std::string(record["digest"].string()), record["retry"].integer(),
                    std::string(record["formerSlot"].string())};
}

Result<> write_slot_record(port::Disk& disk,
                           const std::string& path,
                           std::string_view slot,
                           std::string_view fingerprint,
                           const SlotRecord& record) {
  json::Tree tree;
  const json::Node root = read_slot_records(disk, path, tree);
  root.set("format", 1);
  const json::Node entry = root.object("slots").object(slot);
  entry.set("fingerprint", fingerprint);
  entry.set("digest", std::string_view(record.digest));
  entry.set("retry", record.retry);
  entry.set("formerSlot", std::string_view(record.former_slot));
  return disk.replace_file(path, json::write(root), 0600);
}

}  // namespace coracle::node
