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
                           std::string_view text,
                           Writeback writeback) {
  std::string padded;
  if (text.size() < kRecordBlockBytes)
    text = padded.append(text).append(kRecordBlockBytes - text.size(), ' ');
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
                      std::string_view text) {
  return write_record_file(disk, run_directory + kDeferredRecord,
                           join({std::to_string(replaced_checksum), "\n", text}),
                           Writeback::kLater);
}

void remove_deferred_record(port::Disk& disk, const std::string& run_directory) {
  static_cast<void>(disk.remove(run_directory + kDeferredRecord));
}

Result<std::string> read_pod_record(port::Disk& disk,
                                    const std::string& data_directory,
                                    const std::string& run_directory) {
  std::string text = TRY(disk.read_file(data_directory + "/record.json"));
  const Result<std::string> deferred = disk.read_file(run_directory + kDeferredRecord);
  const std::string head = std::to_string(record_checksum(text)) + "\n";
  return deferred && deferred->starts_with(head) ? deferred->substr(head.size()) : text;
}

}  // namespace coracle::node
