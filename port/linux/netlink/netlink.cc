// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/netlink.h"

#include <cerrno>
#include <memory>

#include <sys/socket.h>

#include "base/bytes.h"

namespace coracle::port_linux {

Result<Netlink> Netlink::open(int bus, unsigned groups) {
  mnl_socket* socket = mnl_socket_open2(bus, SOCK_CLOEXEC);
  if (socket == nullptr) return os_error(errno, "netlink socket");
  Netlink netlink(socket);
  if (mnl_socket_bind(socket, groups, MNL_SOCKET_AUTOPID) < 0)
    return os_error(errno, "netlink bind");
  return netlink;
}

Result<> Netlink::talk(Message& request, std::string_view what) {
  request.get()->nlmsg_flags |= NLM_F_ACK;
  return dump(request, nullptr, nullptr, what);
}

Result<> Netlink::dump(Message& request, mnl_cb_t each, void* data, std::string_view what) {
  request.get()->nlmsg_seq = ++sequence_;
  if (mnl_socket_sendto(socket_.get(), request.get(), request.get()->nlmsg_len) < 0)
    return os_error(errno, what);
  return receive(each, data, what);
}

Result<> Netlink::receive(mnl_cb_t each, void* data, std::string_view what) {
  constexpr size_t kRoomBytes = size_t{32} * 1024;
  const std::unique_ptr<char[]> room(
      new char[kRoomBytes]);  // clearing it costs more than most answers
  for (;;) {
    const ssize_t got = mnl_socket_recvfrom(socket_.get(), room.get(), kRoomBytes);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return os_error(errno, what);
    const unsigned port = mnl_socket_get_portid(socket_.get());
    const int state = mnl_cb_run(room.get(), static_cast<size_t>(got), sequence_, port, each, data);
    if (state == MNL_CB_STOP) return {};
    if (state < 0 && errno == EINTR)
      return fail(Code::kConflict,
                  join({what, ": the netlink dump was interrupted by a concurrent change"}));
    if (state < 0 && errno != EPROTO) return os_error(errno, what);  // EPROTO: an older answer
  }
}

void discard_input(Netlink& netlink) {
  char first;
  while (::recv(mnl_socket_get_fd(netlink.get()), &first, 1, MSG_DONTWAIT) > 0 || errno == ENOBUFS)
    errno = 0;
}

}  // namespace coracle::port_linux
