// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/wireguard/userspace_device.h"

#include <cerrno>

#include <signal.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include "base/blocking.h"
#include "base/bytes.h"
#include "port/linux/disk.h"
#include "port/linux/netlink/namespace.h"
#include "port/linux/os_error.h"
#include "port/linux/socket_address.h"

namespace coracle::port_linux {
namespace {

constexpr timeval kUserspaceTimeout{10, 0};
constexpr size_t kCommandLineBytesMax = 4096;

Error userspace_failure(int error) {
  return error == EAGAIN ? fail(Code::kTimeout, "wireguard-go does not answer")
                         : os_error(error, "wireguard-go");
}

// The answer ends with the line "errno=N" and an empty one.
Result<std::string> ask_userspace_device(const std::string& link, std::string_view request) {
  before_blocking_call("connect");
  const Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!socket.valid()) return os_error(errno, "socket");
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(socket.get(), SOL_SOCKET, option, &kUserspaceTimeout, sizeof kUserspaceTimeout);
  sockaddr_un address{AF_UNIX, {}};
  join({"/var/run/wireguard/", link, ".sock"}).copy(address.sun_path, sizeof address.sun_path - 1);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return fail(Code::kUnavailable, os_error(errno, address.sun_path).message);
  while (!request.empty()) {
    const ssize_t sent = ::send(socket.get(), request.data(), request.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) return userspace_failure(errno);
    if (sent > 0) request.remove_prefix(static_cast<size_t>(sent));
  }
  std::string answer;
  while (!answer.ends_with("\n\n")) {
    char buffer[4096];
    const ssize_t got = ::recv(socket.get(), buffer, sizeof buffer, 0);
    if (got == 0 || (got < 0 && errno != EINTR))
      return userspace_failure(got == 0 ? ECONNRESET : errno);
    if (got > 0) answer.append(buffer, static_cast<size_t>(got));
  }
  const std::string_view code =
      trim(std::string_view(answer).substr(answer.find_last_of("=-") + 1));
  if (code == "0") return answer;
  return os_error(static_cast<int>(parse_unsigned(code).value_or(EPROTO)), "wireguard-go");
}

// wireguard-go binds its port when the link comes up, and reports a failure to nobody.
Result<> check_port_is_free(uint16_t port) {
  const Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const sockaddr_storage address = TRY(socket_address({"0.0.0.0", port}));
  if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return os_error(errno, "bind");
  return {};
}

port::WireGuardKey key_from_hex(std::string_view text) {
  port::WireGuardKey key{};
  from_hex(text).value_or("").copy(key.data(), key.size());
  return key;
}

void read_peer_line(std::string_view name, std::string_view value, port::WireGuardPeer& peer) {
  if (name == "rx_bytes") peer.received_bytes = parse_unsigned(value).value_or(0);
  if (name == "persistent_keepalive_interval")
    peer.keepalive_seconds = static_cast<uint16_t>(parse_unsigned(value).value_or(0));
  if (const auto range = name == "allowed_ip" ? parse_cidr(value) : std::nullopt)
    peer.allowed.push_back(*range);
  if (const auto at = name == "endpoint" ? parse_host_port(value, 0) : std::nullopt) {
    if (const auto ip = parse_ip(at->host)) peer.endpoint = {*ip, at->port};
  }
}

}  // namespace

// The socket's credentials are those of a parent that has exited, so the process is found by its
// arguments. Pods may run the same program in their own network namespaces.
void kill_userspace_device(const std::string& link) {
  RealDisk disk;
  const std::string arguments = kUserspaceProgram + ('\0' + link) + '\0';
  const Result<std::vector<std::string>> names = disk.list("/proc");
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    const uint64_t pid = parse_unsigned(name).value_or(0);
    if (pid <= 1 || is_other_network_namespace(join({"/proc/", name, "/ns/net"}))) continue;
    const Result<std::string> line =
        disk.read_file(join({"/proc/", name, "/cmdline"}), kCommandLineBytesMax);
    if (line && line->ends_with(arguments)) ::kill(static_cast<pid_t>(pid), SIGKILL);
  }
}

Result<port::WireGuardState> read_userspace_device(const std::string& link) {
  const std::string answer = TRY(ask_userspace_device(link, "get=1\n\n"));
  port::WireGuardState state;
  for (const std::string_view line : split(answer, '\n')) {
    const std::string_view name = line.substr(0, line.find('='));
    const std::string_view value = line.substr(line.find('=') + 1);
    if (name == "private_key") state.private_key = key_from_hex(value);
    if (name == "listen_port")
      state.port = static_cast<uint16_t>(parse_unsigned(value).value_or(0));
    if (name == "public_key") state.peers.push_back({key_from_hex(value)});
    if (!state.peers.empty()) read_peer_line(name, value, state.peers.back());
  }
  return state;
}

Result<> change_userspace_device(const std::string& link, const port::WireGuardChange& change) {
  if (change.port) TRY(check_port_is_free(*change.port));
  std::string request;
  const auto add = [&](std::string_view name, std::string_view value) {
    request += join({name, "=", value, "\n"});
  };
  const auto add_key = [&](std::string_view name, const port::WireGuardKey& key) {
    add(name, hex({key.data(), key.size()}));
  };
  add("set", "1");
  if (change.port) add("listen_port", std::to_string(*change.port));
  if (change.private_key) add_key("private_key", *change.private_key);
  for (const port::WireGuardKey& key : change.removed) {
    add_key("public_key", key);
    add("remove", "true");
  }
  for (const port::WireGuardPeer& peer : change.set) {
    add_key("public_key", peer.public_key);
    if (peer.endpoint) add("endpoint", peer.endpoint.text());
    add("persistent_keepalive_interval", std::to_string(peer.keepalive_seconds));
    add("replace_allowed_ips", "true");
    for (const Cidr& range : peer.allowed)
      add("allowed_ip", range.text());
  }
  TRY(ask_userspace_device(link, request + "\n"));
  return {};
}

}  // namespace coracle::port_linux
