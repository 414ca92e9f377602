// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/disk/record_file.h"

#include <memory>

namespace coracle::node {
namespace {

constexpr size_t kRecordBlockBytes = 4096;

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

}  // namespace coracle::node
