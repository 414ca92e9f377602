// SPDX-License-Identifier: GPL-2.0-or-later
// port::FileWatcher by inotify(7). All watches share one descriptor, which the first one opens.
#pragma once

#include <vector>

#include "port/file_watch.h"
#include "port/linux/loop.h"

namespace coracle::port_linux {

class InotifyWatcher final : public port::FileWatcher {
 public:
  InotifyWatcher(Loop& loop, port::Clock& clock) : loop_(loop), clock_(clock) {}
  ~InotifyWatcher();
  InotifyWatcher(const InotifyWatcher&) = delete;
  InotifyWatcher& operator=(const InotifyWatcher&) = delete;

  std::unique_ptr<port::FileWatch> watch(const std::string& directory,
                                         port::FileEvents& events,
                                         port::WatchScope scope) override;

 private:
  class Watch;
  static void on_readable(uv_poll_t* poll, int status, int events) noexcept;
  int add(const std::string& path, uint32_t mask);  // the watch descriptor, or -1 with errno
  void release(int descriptor);                     // unless a watch still uses it
  void read_events();

  Loop& loop_;
  port::Clock& clock_;
  int fd_ = -1;
  UvHandle<uv_poll_t> poll_;
  std::vector<Watch*> watches_;
};

}  // namespace coracle::port_linux
