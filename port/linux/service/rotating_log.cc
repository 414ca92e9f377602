// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/rotating_log.h"

#include <cerrno>
#include <cstdio>
#include <ctime>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/time.h"

namespace coracle::port_linux {

Result<> RotatingLog::open() {
  file_ = Fd(::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_NOCTTY | O_CLOEXEC, 0640));
  if (!file_.valid()) return os_error(errno, path_);
  return {};
}

void RotatingLog::write_line(std::string_view line) {
  const std::string text = join({rfc3339(unix_time(std::time(nullptr))), " ", line, "\n"});
  struct stat found;
  // Only a regular file is renamed: the path may be a device, or a link such as /dev/stdout.
  if (::fstat(file_.get(), &found) == 0 && S_ISREG(found.st_mode)) {
    const bool is_full = static_cast<uint64_t>(found.st_size) + text.size() > bytes_max_;
    struct stat named;
    const bool is_link = is_full && ::lstat(path_.c_str(), &named) == 0 && S_ISLNK(named.st_mode);
    if (is_full && (is_link || std::rename(path_.c_str(), (path_ + ".1").c_str()) != 0))
      static_cast<void>(!::ftruncate(file_.get(), 0));
    if (is_full || found.st_nlink == 0) file_.reset();
  }
  if (!file_.valid() && !open()) return;
  if (::write(file_.get(), text.data(), text.size()) < 0) file_.reset();
}

void RotatingLog::append(std::string_view bytes) {
  constexpr size_t kLineBytesMax = 4096;
  for (const char c : bytes) {
    if (c != '\n') unfinished_ += c;
    if (c == '\n' || unfinished_.size() >= kLineBytesMax) end_line();
  }
}

void RotatingLog::end_line() {
  if (unfinished_.empty()) return;
  last_line_ = std::exchange(unfinished_, {});
  write_line(last_line_);
}

}  // namespace coracle::port_linux
