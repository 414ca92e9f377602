// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/bench/herd/source_network.h"

#include <arpa/inet.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

const char* next_source = "";

}  // namespace

// The port cannot bind an IPv4 connection, so this replaces the function that libuv calls.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" __attribute__((visibility("default"))) int connect(int fd,
                                                              const sockaddr* to,
                                                              socklen_t bytes) {
  sockaddr_in source{};
  source.sin_family = AF_INET;
  if (inet_pton(AF_INET, next_source, &source.sin_addr) == 1 &&
      bind(fd, reinterpret_cast<const sockaddr*>(&source), sizeof source) != 0)
    return -1;
  return static_cast<int>(syscall(SYS_connect, fd, to, bytes));
}

namespace coracle::bench {

std::unique_ptr<port::Stream> SourceNetwork::connect(const port::Endpoint& to,
                                                     port::StreamEvents& events) {
  next_source = source_.c_str();
  std::unique_ptr<port::Stream> stream = network_.connect(to, events);
  next_source = "";
  return stream;
}

}  // namespace coracle::bench
