// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/snapshot.h"

#include "json/writer.h"

namespace coracle::backup {
namespace {

constexpr std::string_view kUidTag = "uid=";
constexpr std::pair<std::string_view, uint64_t Snapshot::*> kNumberTags[] = {
    {"number=", &Snapshot::number},
    {"cluster=", &Snapshot::cluster},
    {"bytes=", &Snapshot::bytes},
    {"entries=", &Snapshot::entries},
    {"mount-depth=", &Snapshot::mount_depth},
};

void take_tag(std::string_view tag, Snapshot& snapshot) {
  if (tag.starts_with(kUidTag)) snapshot.uid = tag.substr(kUidTag.size());
  for (const auto& [prefix, member] : kNumberTags) {
    if (tag.starts_with(prefix))
      snapshot.*member = parse_unsigned(tag.substr(prefix.size())).value_or(0);
  }
}

Result<> read_snapshot_member(JsonReader& json, std::string_view key, Snapshot& snapshot) {
  if (key == "tree") {
    snapshot.tree = TRY(json.read_id());
  } else if (key == "time") {
    snapshot.time = parse_rfc3339(TRY(json.read_string())).value_or(Wall());
  } else if (key == "paths" || key == "tags") {
    return json.read_array([&]() -> Result<> {
      const std::string_view text = TRY(json.read_string());
      if (key == "tags")
        take_tag(text, snapshot);
      else if (text.starts_with('/'))
        snapshot.path = text.substr(1);
      return {};
    });
  } else {
    return json.skip_value();
  }
  return {};
}

}  // namespace

Result<Snapshot> read_snapshot(Repository& repository, const Id& id) {
  Snapshot snapshot;
  TRY(repository.read_json(kSnapshotFolder, id, [&](JsonReader& json) {
    return json.read_object(
        [&](std::string_view key) { return read_snapshot_member(json, key, snapshot); });
  }));
  return snapshot;
}

Result<Id> write_snapshot(Repository& repository, const Snapshot& snapshot) {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("time", rfc3339(snapshot.time));
  out.member("tree", snapshot.tree.text());
  out.key("paths");
  out.begin_array();
  out.value("/" + snapshot.path);
  out.end_array();
  out.member("hostname", "coracle");
  out.key("tags");
  out.begin_array();
  for (const auto& [prefix, member] : kNumberTags)
    out.value(join({prefix, std::to_string(snapshot.*member)}));
  if (!snapshot.uid.empty()) out.value(join({kUidTag, snapshot.uid}));
  out.end_array();
  out.end_object();
  JsonFileText file(repository.zstd(), repository.context().scratch);
  TRY(file.append(text));
  return repository.write_json(kSnapshotFolder, file);
}

}  // namespace coracle::backup
