// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/blocking_socket.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

#include <netdb.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/socket.h>
#include <uv.h>

#include "base/bytes.h"
#include "port/linux/os_error.h"

namespace coracle::port_linux {
namespace {

constexpr Duration kAttemptDelay = milliseconds(300);
constexpr int kProbeIntervalSeconds = 15;
constexpr int kUnansweredMsMax = 90'000;
constexpr size_t kAddressesMax = 8;
constexpr size_t kLookupStackBytes = 256 * 1024;

Error network_error(int number) {
  return fail(Code::kUnavailable, uv_strerror(-number));
}

struct Address {
  sockaddr_storage bytes;
  socklen_t size;
};

struct LookupResult {
  int error = 0;  // of getaddrinfo(3)
  size_t count = 0;
  std::array<Address, kAddressesMax> addresses{};
};

// getaddrinfo(3) cannot be interrupted, so it runs on a detached thread that owns this request and
// sends its result through a socket. A cancelled caller just closes the other end.
struct LookupRequest {
  port::Endpoint to;
  Fd reply;
};

void* run_lookup(void* argument) noexcept {
  const std::unique_ptr<LookupRequest> request(static_cast<LookupRequest*>(argument));
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  LookupResult result;
  result.error = ::getaddrinfo(request->to.host.c_str(), std::to_string(request->to.port).c_str(),
                               &wanted, &found);
  size_t of_family[2] = {};
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    if (++of_family[each->ai_family == AF_INET6 ? 1 : 0] > kAddressesMax / 2) continue;
    Address& address = result.addresses[result.count++];
    address.size = each->ai_addrlen;
    std::memcpy(&address.bytes, each->ai_addr, each->ai_addrlen);
  }
  if (found != nullptr) ::freeaddrinfo(found);
  ::send(request->reply.get(), &result, sizeof result, MSG_NOSIGNAL);
  return nullptr;
}

Result<LookupResult> look_up(const port::Endpoint& to, Duration timeout, int cancel_event) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, ends) != 0) return network_error(errno);
  const Fd reply(ends[0]);
  auto request = std::make_unique<LookupRequest>(LookupRequest{to, Fd(ends[1])});
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, kLookupStackBytes);
  pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
  pthread_t thread;
  const int error = pthread_create(&thread, &attributes, run_lookup, request.get());
  pthread_attr_destroy(&attributes);
  if (error != 0) return network_error(error);
  static_cast<void>(request.release());
  pollfd file{reply.get(), POLLIN, 0};
  TRY(wait_for({&file, 1}, timeout, cancel_event));
  LookupResult result;
  if (::recv(reply.get(), &result, sizeof result, 0) < 0) return network_error(errno);
  if (result.error != 0)
    return fail(result.error == EAI_AGAIN ? Code::kTimeout : Code::kUnavailable,
                ::gai_strerror(result.error));
  return result;
}

class BlockingSocket final : public port::Socket {
 public:
  BlockingSocket(Fd fd, int cancel_event) : fd_(std::move(fd)), cancel_event_(cancel_event) {
    set_option(IPPROTO_TCP, TCP_NODELAY, 1);
    // A caller may wait minutes for a slow peer. These end the wait if the link or a NAT gateway
    // has lost the connection.
    set_option(SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(IPPROTO_TCP, TCP_KEEPIDLE, kProbeIntervalSeconds);
    set_option(IPPROTO_TCP, TCP_KEEPINTVL, kProbeIntervalSeconds);
    set_option(IPPROTO_TCP, TCP_USER_TIMEOUT, kUnansweredMsMax);
  }

  Result<size_t> receive(char* out, size_t bytes, Duration timeout) override {
    while (true) {
      TRY(wait(POLLIN, timeout));
      const ssize_t got = ::recv(fd_.get(), out, bytes, 0);
      if (got >= 0) return static_cast<size_t>(got);
      if (errno != EAGAIN && errno != EINTR) return network_error(errno);
    }
  }

  Result<> send(std::string_view bytes, Duration timeout) override {
    while (!bytes.empty()) {
      TRY(wait(POLLOUT, timeout));
      const ssize_t put = ::send(fd_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (put >= 0)
        bytes.remove_prefix(static_cast<size_t>(put));
      else if (errno != EAGAIN && errno != EINTR)
        return network_error(errno);
    }
    return {};
  }

 private:
  void set_option(int level, int name, int value) {
    ::setsockopt(fd_.get(), level, name, &value, sizeof value);
  }
  Result<> wait(short events, Duration timeout) {
    pollfd file{fd_.get(), events, 0};
    return wait_for({&file, 1}, timeout, cancel_event_);
  }

  Fd fd_;
  int cancel_event_;
};

Result<Fd> start_connecting(const Address& to) {
  Fd fd(::socket(to.bytes.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd.valid()) return network_error(errno);
  if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&to.bytes), to.size) != 0 &&
      errno != EINPROGRESS)
    return network_error(errno);
  return fd;
}

Result<Fd> race(std::span<const Address> addresses, Duration timeout, int cancel_event) {
  std::vector<Fd> attempts;
  Error last = fail(Code::kUnavailable, "the name has no address");
  while (!addresses.empty() || !attempts.empty()) {
    if (!addresses.empty()) {
      Result<Fd> started = start_connecting(addresses.front());
      addresses = addresses.subspan(1);
      if (!started) {
        last = std::move(started).error();
        continue;
      }
      attempts.push_back(std::move(*started));
    }
    std::vector<pollfd> files;
    files.reserve(attempts.size());
    for (const Fd& fd : attempts)
      files.push_back({fd.get(), POLLOUT, 0});
    Result<> ready = wait_for(files, addresses.empty() ? timeout : kAttemptDelay, cancel_event);
    if (!ready && (addresses.empty() || ready.error().code != Code::kTimeout))
      return std::move(ready).error();
    for (size_t i = files.size(); i-- > 0;) {
      if (files[i].revents == 0) continue;
      int error = 0;
      socklen_t size = sizeof error;
      ::getsockopt(files[i].fd, SOL_SOCKET, SO_ERROR, &error, &size);
      if (error == 0) return std::move(attempts[i]);
      last = network_error(error);
      attempts.erase(attempts.begin() + static_cast<ptrdiff_t>(i));
    }
  }
  return last;
}

}  // namespace

Result<> wait_for(std::span<pollfd> files, Duration timeout, int cancel_event) {
  std::array<pollfd, kAddressesMax + 1> all{};
  ASSERT(files.size() < all.size());
  all[0] = {cancel_event, POLLIN, 0};
  std::ranges::copy(files, all.begin() + 1);
  const int timeout_ms = static_cast<int>(std::clamp<int64_t>(timeout.ms(), 0, INT32_MAX));
  int ready = 0;
  do {
    ready = ::poll(all.data(), static_cast<nfds_t>(files.size() + 1), timeout_ms);
  } while (ready < 0 && errno == EINTR);
  if (ready < 0) return network_error(errno);
  if (all[0].revents != 0) return fail(Code::kUnavailable, "cancelled");
  if (ready == 0) return fail(Code::kTimeout, join({"timed out after ", human_duration(timeout)}));
  std::copy_n(all.begin() + 1, files.size(), files.begin());
  return {};
}

Result<std::unique_ptr<port::Socket>> connect_blocking(const port::Endpoint& to,
                                                       Duration timeout,
                                                       int cancel_event) {
  const LookupResult found = TRY(look_up(to, timeout, cancel_event).with("DNS lookup"));
  Fd fd = TRY(race({found.addresses.data(), found.count}, timeout, cancel_event));
  return std::unique_ptr<port::Socket>(
      std::make_unique<BlockingSocket>(std::move(fd), cancel_event));
}

}  // namespace coracle::port_linux
