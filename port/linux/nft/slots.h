// SPDX-License-Identifier: GPL-2.0-or-later
// How services become elements of the map "slots". Each number of backends has its own range of
// that many slots, and one rule that picks a random slot of the range, so all backends of a service
// get equal shares. Slot 0 always leads to the first backend and is looked up last: it serves
// services with one backend, and a packet that passes the rules while the number changes.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "port/packet_filter.h"

namespace coracle::port_linux {

inline constexpr size_t kBackendsMax = 4096;  // per service; more are not used

using Backends = std::span<const port::Backend>;
uint32_t used_count(Backends backends);
// `inside`: of the backends for clients on this node.
uint32_t first_slot(uint32_t count, bool inside);

// Parts of a key or its data as the registers of a rule hold them: each begins a new one, of four
// bytes. Addresses and ports are in network order.
class Registers {
 public:
  Registers& put(std::string_view part);
  Registers& put(const Ip& address) { return put(address.bytes()); }
  Registers& put(uint16_t port);
  Registers& put(const port::VirtualPort& at);
  // NOLINTNEXTLINE(google-explicit-constructor): of any size, as the batch takes them
  operator std::string_view() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, 32> bytes_{};
  size_t size_ = 0;
};

struct IpHash {
  size_t operator()(const Ip& ip) const noexcept;
};

}  // namespace coracle::port_linux
