// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/isolated_network.h"

#include <cerrno>

#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <unistd.h>

namespace coracle::port_linux {

namespace {

constexpr const char* kThreadsNetwork = "/proc/thread-self/ns/net";

Result<> set_loopback_up() {
  const Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  std::string_view("lo").copy(&request.ifr_name[0], 2);
  request.ifr_flags = IFF_UP;
  if (socket.valid() && ::ioctl(socket.get(), SIOCSIFFLAGS, &request) == 0) return {};
  return os_error(errno, "set the loopback interface up");
}

}  // namespace

Result<IsolatedNetwork> IsolatedNetwork::enter(const std::string& path) {
  Fd host(::open(kThreadsNetwork, O_RDONLY | O_CLOEXEC));
  if (!host.valid()) return os_error(errno, kThreadsNetwork);
  const Fd file(::open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600));
  if (!file.valid()) return os_error(errno, path);
  if (::setns(file.get(), CLONE_NEWNET) == 0) return IsolatedNetwork(std::move(host));
  if (::unshare(CLONE_NEWNET) != 0) return os_error(errno, "create a network namespace");
  TRY(set_loopback_up());
  if (::mount(kThreadsNetwork, path.c_str(), nullptr, MS_BIND, nullptr) != 0)
    return os_error(errno, "mount the network namespace at " + path);
  return IsolatedNetwork(std::move(host));
}

Result<> IsolatedNetwork::remove(const std::string& path) {
  ::umount2(path.c_str(), MNT_DETACH);
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};
  return os_error(errno, "remove " + path);
}

Result<NetworkVisit> IsolatedNetwork::visit_host() const {
  return NetworkVisit::enter("/proc/self/fd/" + std::to_string(host_.get()));
}

}  // namespace coracle::port_linux
