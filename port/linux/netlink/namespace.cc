// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/namespace.h"

#include <cerrno>

#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>

namespace coracle::port_linux {

Result<NetworkVisit> NetworkVisit::enter(const std::string& path) {
  Fd home(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  if (!home.valid()) return os_error(errno, "open the current network namespace");
  Fd there(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!there.valid()) return os_error(errno, path);
  if (::setns(there.get(), CLONE_NEWNET) != 0) return os_error(errno, "enter network namespace");
  return NetworkVisit(std::move(home));
}

NetworkVisit::~NetworkVisit() {
  if (home_.valid()) ASSERT(::setns(home_.get(), CLONE_NEWNET) == 0);
}

// All namespaces are files of one file system.
bool is_other_network_namespace(const std::string& network_namespace) {
  struct stat own = {};
  struct stat other = {};
  return ::stat("/proc/thread-self/ns/net", &own) == 0 &&
         ::stat(network_namespace.c_str(), &other) == 0 && own.st_dev == other.st_dev &&
         own.st_ino != other.st_ino;
}

}  // namespace coracle::port_linux
