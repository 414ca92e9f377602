// SPDX-License-Identifier: GPL-2.0-or-later
// The files that commands read and write as streams. The path - is a standard stream.
#pragma once

#include <memory>
#include <string>

#include "archive/source.h"
#include "port/disk.h"
#include "port/linux/os_error.h"

namespace coracle::cli {

struct ArchiveInput {
  std::unique_ptr<node::ByteSource> bytes;  // An error, even at the very end, fails the command.
  uint64_t size = 0;                        // 0 if it is unknown
};

Result<ArchiveInput> open_archive_file(const std::string& path);

// A regular file gets its name only when it is complete. A symbolic link stays, and the file
// that it leads to is replaced in the same way. A pipe or a device is written to.
class ArchiveOutput {
 public:
  explicit ArchiveOutput(std::string path) : path_(std::move(path)) {}
  ~ArchiveOutput();
  ArchiveOutput(const ArchiveOutput&) = delete;
  ArchiveOutput& operator=(const ArchiveOutput&) = delete;

  Result<> open();
  Result<> write(std::string_view bytes);
  Result<> commit(port::Disk& disk);

 private:
  Error failure() const;

  const std::string path_;
  std::string target_;  // that `partial_` becomes
  std::string partial_;
  port_linux::Fd fd_;
};

}  // namespace coracle::cli
