// SPDX-License-Identifier: GPL-2.0-or-later
// How services become elements. A service with backends fills all slots 0..N-1 of one map, N the
// smallest size that holds its backends; a new connection picks a slot by chance. Which slot leads
// where depends only on the backends, and changes little with them. Backends for the inside
// likewise fill the slots N..2N-1.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "port/packet_filter.h"

namespace coracle::port_linux {

struct SlotMap {
  const char* name;
  uint32_t slots;
};

inline constexpr std::array<SlotMap, 5> kSlotMaps{{
    {"slots_16", 16},
    {"slots_64", 64},
    {"slots_256", 256},
    {"slots_1024", 1024},
    {"slots_4096", 4096},
}};
inline constexpr size_t kBackendsMax = 4096;  // per service; more are not used

using Backends = std::span<const port::Backend>;
const SlotMap* slot_map(Backends backends);  // null: there are none
// Backend of each slot, evenly spread.
std::vector<const port::Backend*> assign_slots(Backends backends, uint32_t slots);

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
