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

// False for the calling thread's own, and for a path at which none is mounted.
bool is_other_network_namespace(const std::string& network_namespace);

}  // namespace coracle::port_linux
