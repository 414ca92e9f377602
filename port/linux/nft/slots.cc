// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/slots.h"

#include <algorithm>
#include <cstring>

#include <arpa/inet.h>

namespace coracle::port_linux {
namespace {

// Of IPv4, the number itself.
uint32_t mixed(const Ip& ip) {
  const std::string_view bytes = ip.bytes();
  uint32_t sum = 0;
  for (size_t at = 0; at < bytes.size(); at += 4) {
    uint32_t word = 0;
    std::memcpy(&word, bytes.data() + at, sizeof word);
    sum = sum * 0x9e3779b1 + ntohl(word);
  }
  return sum;
}

}  // namespace

uint32_t used_count(Backends backends) {
  return static_cast<uint32_t>(std::min(backends.size(), kBackendsMax));
}

uint32_t first_slot(uint32_t count, bool inside) {
  constexpr uint32_t kInside = kBackendsMax * kBackendsMax;
  return count * (count - 1) / 2 + (inside ? kInside : 0);
}

Registers& Registers::put(std::string_view part) {
  ASSERT(size_ + part.size() <= bytes_.size());
  std::copy(part.begin(), part.end(), bytes_.data() + size_);
  size_ += (part.size() + 3) / 4 * 4;
  return *this;
}

Registers& Registers::put(uint16_t port) {
  const uint16_t wire = htons(port);
  return put({reinterpret_cast<const char*>(&wire), sizeof wire});
}

Registers& Registers::put(const port::VirtualPort& at) {
  const char transport = static_cast<char>(at.transport);
  return put(at.address).put({&transport, 1}).put(at.port);
}

size_t IpHash::operator()(const Ip& ip) const noexcept {
  return mixed(ip);
}

}  // namespace coracle::port_linux
