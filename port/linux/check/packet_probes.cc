// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/check/packet_probes.h"

#include <algorithm>
#include <cerrno>

#include <netinet/in.h>
#include <poll.h>
#include <unistd.h>
#include <uv.h>

#include "base/bytes.h"
#include "port/linux/os_error.h"
#include "port/linux/socket_address.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kEchoesAtOnce = 256;  // Each has a socket.

Result<Fd> connected_socket(int type, int protocol, const Ip& from, const port::Endpoint& to) {
  const sockaddr_storage local = TRY(socket_address({from.text(), 0}));
  const sockaddr_storage remote = TRY(socket_address(to));
  Fd fd(::socket(local.ss_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol));
  if (!fd.valid()) return fail(Code::kForbidden, os_error(errno, "open a socket").message);
  if (::bind(fd.get(), reinterpret_cast<const sockaddr*>(&local), sizeof local) != 0)
    return os_error(errno, "bind " + from.text());
  if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&remote), sizeof remote) != 0 &&
      errno != EINPROGRESS)
    return os_error(errno, "connect");
  return fd;
}

Result<> wait_until_ready(const Fd& fd, short event, Duration timeout) {
  pollfd file{fd.get(), event, 0};
  if (::poll(&file, 1, static_cast<int>(timeout.ms())) <= 0)
    return fail(Code::kTimeout, "no answer");
  int error = 0;
  socklen_t size = sizeof error;
  ::getsockopt(fd.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  return error == 0 ? Result<>() : os_error(error, "connect");
}

// The process is the identifier, and the size the sequence number. The kernel adds IPv6's checksum.
std::string echo_request(const Echo& echo) {
  const uint32_t type = echo.to.is_ip6() ? 128 : 8;
  const auto identifier = static_cast<uint32_t>(::getpid()) & 0xffff;
  const uint32_t sum = (type + identifier + echo.size - 1) % 0xffff + 1;  // in ones' complement
  std::string packet;
  put_u32(packet, type | ~sum << 16);
  put_u32(packet, identifier | echo.size << 16);
  packet.resize(echo.size - (echo.to.is_ip6() ? 40 : 20));
  return packet;
}

Result<Fd> send_echo(const Echo& echo) {
  const bool is_ip6 = echo.to.is_ip6();
  Fd fd = TRY(connected_socket(SOCK_RAW, is_ip6 ? int{IPPROTO_ICMPV6} : IPPROTO_ICMP, echo.from,
                               {echo.to.text(), 0}));
  const int discover = IP_PMTUDISC_PROBE;
  ::setsockopt(fd.get(), is_ip6 ? IPPROTO_IPV6 : IPPROTO_IP,
               is_ip6 ? IPV6_MTU_DISCOVER : IP_MTU_DISCOVER, &discover, sizeof discover);
  const std::string packet = echo_request(echo);
  if (::send(fd.get(), packet.data(), packet.size(), 0) < 0) return os_error(errno, "send");
  return fd;
}

bool receives_echo_reply(int fd, const Echo& echo) {
  char bytes[80] = {};
  if (::recv(fd, bytes, sizeof bytes, 0) < 8) return false;
  const std::string_view header(bytes + (echo.to.is_ip6() ? 0 : (bytes[0] & 15) * 4), 8);
  return header[0] == (echo.to.is_ip6() ? '\x81' : '\0') &&
         header.substr(4) == echo_request(echo).substr(4, 4);
}

}  // namespace

Result<> exchange_echoes(std::vector<Echo>& echoes, Duration timeout) {
  for (size_t next = 0; next < echoes.size();) {
    std::vector<std::pair<Fd, Echo*>> sent;
    std::vector<pollfd> files;
    for (; next < echoes.size() && sent.size() < kEchoesAtOnce; ++next) {
      if (echoes[next].is_answered) continue;
      Result<Fd> fd = send_echo(echoes[next]);
      if (!fd && fd.error().code == Code::kForbidden) return fd.error();
      if (!fd) continue;
      files.push_back({fd->get(), POLLIN, 0});
      sent.emplace_back(std::move(*fd), &echoes[next]);
    }
    const auto now = [] { return Mono{static_cast<int64_t>(uv_hrtime())}; };
    const Mono end = now() + timeout;
    for (size_t left = sent.size(); left > 0 && now() < end;) {
      ::poll(files.data(), files.size(),
             static_cast<int>(std::max<int64_t>((end - now()).ms(), 1)));
      for (size_t i = 0; i < files.size(); ++i) {
        if (files[i].revents == 0 || !receives_echo_reply(files[i].fd, *sent[i].second)) continue;
        sent[i].second->is_answered = true;
        files[i].fd = -1;
        --left;
      }
    }
  }
  return {};
}

Result<> try_connection(const Ip& from, const port::Endpoint& to, Duration timeout) {
  const Fd fd = TRY(connected_socket(SOCK_STREAM, 0, from, to));
  return wait_until_ready(fd, POLLOUT, timeout);
}

Result<std::string> exchange_datagram(const Ip& from,
                                      const port::Endpoint& to,
                                      std::string_view request,
                                      Duration timeout) {
  const Fd fd = TRY(connected_socket(SOCK_DGRAM, 0, from, to));
  if (::send(fd.get(), request.data(), request.size(), 0) < 0) return os_error(errno, "send");
  TRY(wait_until_ready(fd, POLLIN, timeout));
  char bytes[1500];
  const ssize_t got = ::recv(fd.get(), bytes, sizeof bytes, 0);
  if (got < 0) return os_error(errno, "receive");
  return std::string(bytes, static_cast<size_t>(got));
}

}  // namespace coracle::port_linux
