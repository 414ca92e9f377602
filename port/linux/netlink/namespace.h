// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/links.h"
#include "port/linux/os_error.h"

namespace coracle::port_linux {

// While it lives, the calling thread is in another network namespace. Sockets and
// files of /proc/sys/net opened meanwhile belong to that namespace for ever.
class NetworkVisit {
 public:
  static Result<NetworkVisit> enter(const std::string& path);
  static Result<NetworkVisit> enter(int64_t pid) { return enter(port::network_namespace_of(pid)); }
  NetworkVisit(NetworkVisit&&) = default;
  ~NetworkVisit();  // aborts if there is no way back

 private:
  explicit NetworkVisit(Fd home) : home_(std::move(home)) {}
  Fd home_;
};

}  // namespace coracle::port_linux
