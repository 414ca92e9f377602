// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/load/import_directory.h"

#include "base/bytes.h"
#include "base/log.h"
#include "image/api/string_list.h"

namespace coracle::node {
namespace {

// A load that lacked space is repeated after an hour's worth of scans.
constexpr size_t kScansBetweenRetries = 360;

// Tools write to such names and rename the file when it is complete.
bool is_temporary(std::string_view name) {
  return name.starts_with('.') || name.ends_with(".part") || name.ends_with(".tmp");
}

}  // namespace

void ImportDirectory::start() {
  static_cast<void>(disk_.make_directories(path_, 0700));
  for (int look = 0; look < 2; ++look)  // A file that is the same both times is complete.
    take(list(disk_, path_));
  load_next();
}

void ImportDirectory::scan() {
  if (scanning_.is_pending()) return;
  const auto read = [&disk = disk_, path = path_] { return list(disk, path); };
  job_queue_.submit(scanning_, port::make_job(port::IfCancelled::kSkip, read,
                                              [this](const Result<Listing>& listing) {
                                                take(listing);
                                                load_next();
                                              }));
}

Result<ImportDirectory::Listing> ImportDirectory::list(port::Disk& disk, const std::string& path) {
  Listing listing;
  for (const std::string& name : TRY(disk.list(path))) {
    const Result<port::FileStat> stat = disk.stat(join({path, "/", name}));
    if (stat && !is_temporary(name)) listing.emplace(name, *stat);
  }
  return listing;
}

void ImportDirectory::take(const Result<Listing>& listing) {
  if (!listing) return;
  std::map<std::string, File> present;
  std::vector<std::string> marks;
  for (const auto& [name, stat] : *listing) {
    // The name is hashed because it need not be valid UTF-8.
    marks.push_back(join({std::to_string(crc32c(name)), " ", std::to_string(stat.size), " ",
                          std::to_string(stat.modified.ns)}));
    File& file = present[name] = files_[name];
    file.is_stable = file.mark == marks.back();
    if (!file.is_stable) file = {marks.back()};
    if (stat.type != port::FileType::kFile && !std::exchange(file.has_failed, true))
      report_failure(name, "it is not a regular file; use `coracle image load` for a directory");
    if (file.scans_until_retry > 0 && --file.scans_until_retry == 0) file.has_failed = false;
  }
  files_ = std::move(present);
  std::erase_if(host_.import_marks(),
                [&](const std::string& mark) { return !has_string(marks, mark); });
}

void ImportDirectory::load_next() {
  if (!loading_.empty()) return;
  for (const auto& [name, file] : files_) {
    if (!file.is_stable || file.has_failed || has_string(host_.import_marks(), file.mark)) continue;
    loading_ = name;
    loading_mark_ = file.mark;
    return host_.import_archive(join({path_, "/", name}), file.mark, task_);
  }
}

void ImportDirectory::on_image_task_done(ImageTask& task) {
  const std::string name = std::exchange(loading_, {});
  const std::string path = join({path_, "/", name});
  const Result<ImageOutcome>& result = *task.result();
  if (result) {
    for (const std::string& image : result->names)
      LOG(kInfo, "node: imported an image", kv("image", image), kv("path", path));
    for (const std::string& warning : result->warnings)
      LOG(kWarn, "node: import incomplete", kv("path", path), kv("warning", warning));
  } else {
    std::erase(host_.import_marks(), loading_mark_);
    const auto file = files_.find(name);
    if (file != files_.end() && file->second.mark == loading_mark_) {
      const Code code = result.error().code;
      file->second.has_failed = true;
      if (code == Code::kTooLarge || code == Code::kIo)
        file->second.scans_until_retry = kScansBetweenRetries;
    }
    report_failure(name, result.error().message);
  }
  load_next();
}

void ImportDirectory::report_failure(const std::string& name, const std::string& cause) {
  const std::string path = join({path_, "/", name});
  LOG(kError, "node: cannot import an archive", kv("path", path), kv("error", cause));
  host_.on_import_failed(join({"Failed to import ", path, ": ", cause}));
}

}  // namespace coracle::node
