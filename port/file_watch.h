// SPDX-License-Identifier: GPL-2.0-or-later
// Reports that a directory has changed, without polling. The listener reads the directory again.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

namespace coracle::port {

class FileEvents {
 public:
  // Shortly after the last of several changes, and not while a file is being written, unless its
  // writer pauses for seconds. It may come without a change.
  virtual void on_files_changed() = 0;

 protected:
  ~FileEvents() = default;
};

enum class WatchScope : uint8_t {
  kEntries,   // names appear and disappear
  kContents,  // also the contents of files, subdirectories, and the targets of symbolic links
};

// Destroying it ends the watch.
class FileWatch {
 public:
  virtual ~FileWatch() = default;
};

class FileWatcher {
 public:
  // The directory need not exist, and may be replaced. If the kernel refuses a watch, the listener
  // is called every 20 s instead.
  virtual std::unique_ptr<FileWatch> watch(const std::string& directory,
                                           FileEvents& events,
                                           WatchScope scope = WatchScope::kEntries) = 0;

 protected:
  ~FileWatcher() = default;
};

}  // namespace coracle::port
