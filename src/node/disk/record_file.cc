// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/disk/record_file.h"

#include <memory>
#include <utility>

#include "base/bytes.h"
#include "port/jobs.h"

namespace coracle::node {
namespace {

constexpr size_t kRecordBlockBytes = 4096;
constexpr const char* kDeferredRecord = "/deferred-record";

std::string deferred_head(uint32_t checksum, Deferred extent) {
  return join({std::to_string(checksum), extent == Deferred::kWhole ? "\n" : " changes\n"});
}

class RecordSyncJob final : public port::Job {
 public:
  RecordSyncJob(port::Disk& disk, std::string directory)
      : disk_(disk),
        directory_(std::move(directory)) {}
  // The Pod may be gone by now, and DiskMonitor reports a failing disk.
  void run() override {
    const auto file = disk_.open(directory_ + "/record.json", port::OpenMode::kRead);
    if (file && (*file)->sync() && disk_.sync_directory(directory_))
      static_cast<void>(disk_.sync_directory(directory_.substr(0, directory_.rfind('/'))));
  }
  void done() override {}

 private:
  port::Disk& disk_;
  const std::string directory_;
};

}  // namespace

Result<> write_record_file(port::Disk& disk,
                           const std::string& path,
                           std::string text,
                           Writeback writeback) {
  if (text.size() < kRecordBlockBytes) text.resize(kRecordBlockBytes, ' ');
  const Result<port::FileStat> old = disk.stat(path);
  const bool is_in_place = old && old->size == kRecordBlockBytes && text.size() == old->size;
  const std::string written = is_in_place ? path : path + ".new";
  const std::unique_ptr<port::File> file =
      TRY(disk.open(written, is_in_place ? port::OpenMode::kReadWrite : port::OpenMode::kTruncate));
  TRY(file->write_at(0, text));
  if (writeback == Writeback::kNow) file->start_writeback();
  return is_in_place ? Result<>() : disk.rename(written, path);
}

void sync_record_later(port::JobQueue& job_queue, port::Disk& disk, std::string directory) {
  job_queue.submit(std::make_unique<RecordSyncJob>(disk, std::move(directory)));
}

uint32_t record_checksum(std::string_view text) {
  return crc32c(trim(text));
}

Result<> defer_record(port::Disk& disk,
                      const std::string& run_directory,
                      uint32_t replaced_checksum,
                      Deferred extent,
                      std::string_view text) {
  return write_record_file(disk, run_directory + kDeferredRecord,
                           join({deferred_head(replaced_checksum, extent), text}),
                           Writeback::kLater);
}

void remove_deferred_record(port::Disk& disk, const std::string& run_directory) {
  static_cast<void>(disk.remove(run_directory + kDeferredRecord));
}

Result<PodRecord> read_pod_record(port::Disk& disk,
                                  const std::string& data_directory,
                                  const std::string& run_directory) {
  const std::string text = TRY(disk.read_file(data_directory + "/record.json"));
  const Result<std::string> deferred = disk.read_file(run_directory + kDeferredRecord);
  if (!deferred) return parse_record(text);
  const uint32_t checksum = record_checksum(text);
  const std::string_view newer = std::string_view(*deferred).substr(deferred->find('\n') + 1);
  if (deferred->starts_with(deferred_head(checksum, Deferred::kWhole))) return parse_record(newer);
  PodRecord record = TRY(parse_record(text));
  if (!deferred->starts_with(deferred_head(checksum, Deferred::kChangedContainers))) return record;
  PodRecord changes = TRY(parse_record(newer));
  for (ContainerState& changed : changes.containers) {
    if (ContainerState* state = record.find(changed.name)) *state = std::move(changed);
  }
  return record;
}

}  // namespace coracle::node
