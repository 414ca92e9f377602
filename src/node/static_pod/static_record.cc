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
class SyncStaticRecord final : public port::Job {
 public:
  SyncStaticRecord(port::Disk& disk, std::string pods, const std::string& uid)
      : disk_(disk),
        pods_(std::move(pods)),
        own_(join({pods_, "/", uid})) {}
  void run() override {
    const auto file = disk_.open(own_ + kStaticRecordFile, port::OpenMode::kRead);
    if (file && (*file)->sync() && disk_.sync_directory(own_))
      static_cast<void>(disk_.sync_directory(pods_));
  }
  void done() override {}

 private:
  port::Disk& disk_;
  const std::string pods_;
  const std::string own_;
};

std::string covered_fields(json::Node record) {
  return join({record["created"].string(), record["network"].string(), record["file"].string(),
               record["hash"].string(), json::write(record["pod"])});
}

json::ChecksumFormat static_checksum(std::string_view uid) {
  return {.required_with = "pod", .covered = covered_fields, .prefix = uid};
}

}  // namespace

std::map<PodName, StaticRecord> StaticRecords::read_all() const {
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
  const std::string path = own + kStaticRecordFile;
  Result<> written = disk_.make_directories(directory_, 0700);
  if (written) written = disk_.make_directories(own, 0711);
  if (written)
    written = disk_.write_file(path + ".new",
                               json::write_checked(root, static_checksum(record.uid)), 0600);
  if (written) written = disk_.rename(path + ".new", path);
  if (written)
    return job_queue_.submit(std::make_unique<SyncStaticRecord>(disk_, directory_, record.uid));
  LOG(kError, "node: cannot record a static Pod", kv("error", written.error().message));
}

void StaticRecords::remove(const std::string& uid) {
  static_cast<void>(disk_.remove(join({directory_, "/", uid, kStaticRecordFile})));
}

}  // namespace coracle::node
