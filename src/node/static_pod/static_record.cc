// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/static_pod/static_record.h"

#include <memory>

#include "base/bytes.h"
#include "base/log.h"
#include "json/checksum.h"
#include "port/jobs.h"

namespace coracle::node {

namespace {

constexpr const char* kStaticRecordFile = "/static.json";

// It fails if the Pod is gone by then, and nothing is lost.
void sync_static_record(port::Disk& disk, const std::string& pods, const std::string& own) {
  const auto file = disk.open(own + kStaticRecordFile, port::OpenMode::kRead);
  if (file && (*file)->sync() && disk.sync_directory(own))
    static_cast<void>(disk.sync_directory(pods));
}

std::string covered_fields(json::Node record) {
  return join({record["created"].string(), record["network"].string(), record["file"].string(),
               record["hash"].string(), json::write(record["pod"])});
}

json::ChecksumFormat static_checksum(std::string_view uid) {
  return {.required_with = "pod", .covered = covered_fields, .prefix = uid};
}

}  // namespace

std::map<PodName, StaticRecord> StaticRecords::read_all() const {
  job_queue().drain();  // An agent before may have left jobs.
  std::map<PodName, StaticRecord> records;
  const Result<std::vector<std::string>> uids = disk_.list(directory_);
  if (!uids) return records;
  for (const std::string& uid : *uids) {
    if (!is_static_uid(uid)) continue;
    const Result<std::string> text =
        disk_.read_file(join({directory_, "/", uid, kStaticRecordFile}));
    json::Tree tree;
    if (!text || !json::parse_checked(tree, *text, static_checksum(uid))) continue;
    const json::Node root = tree.root();
    if (!root["pod"].is_object()) continue;
    const auto field = [&](std::string_view name) { return std::string(root[name].string()); };
    StaticRecord record{uid,
                        field("created"),
                        field("network"),
                        {field("file"), field("hash"), json::write(root["pod"])}};
    const json::Node metadata = root["pod"]["metadata"];
    records.emplace(PodName(metadata["namespace"].string(), metadata["name"].string()),
                    std::move(record));
  }
  return records;
}

void StaticRecords::write(const StaticRecord& record) {
  json::Tree pod;
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("created", record.created);
  root.set("network", record.network);
  root.set("file", record.manifest.file);
  root.set("hash", record.manifest.hash);
  root.set("pod", *pod.parse(record.manifest.pod));
  const std::string own = join({directory_, "/", record.uid});
  const auto replace = [&disk = disk_, pods = directory_, own,
                        text =
                            json::write_checked(root, static_checksum(record.uid))]() -> Result<> {
    const std::string path = own + kStaticRecordFile;
    TRY(disk.make_directories(pods, 0700));
    TRY(disk.make_directories(own, 0711));
    TRY(disk.write_file(path + ".new", text, 0600));
    return disk.rename(path + ".new", path);
  };
  // The sync has another queue, so that no Pod waits for it.
  const auto sync = [&disk = disk_, pods = directory_, own] {
    sync_static_record(disk, pods, own);
    return true;
  };
  const auto on_replaced = [&syncs = queues_.queue(port::QueueName::kVolumes),
                            sync](const Result<>& written) {
    if (written) return syncs.submit(port::make_job(port::IfCancelled::kRun, sync, [](bool) {}));
    LOG(kError, "node: cannot record a static Pod", kv("error", written.error().message));
  };
  job_queue().submit(port::make_job(port::IfCancelled::kRun, replace, on_replaced));
}

void StaticRecords::remove(const std::string& uid) {
  const auto unlink = [&disk = disk_, path = join({directory_, "/", uid, kStaticRecordFile})] {
    return disk.remove(path);
  };
  job_queue().submit(port::make_job(port::IfCancelled::kRun, unlink, [](const Result<>&) {}));
}

}  // namespace coracle::node
