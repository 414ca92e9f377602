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

// splitmix64: mixes backend and slot into a weight.
uint64_t weight(const port::Backend& backend, uint32_t slot) {
  uint64_t z = (uint64_t{mixed(backend.address)} << 32) ^ (uint64_t{backend.port} << 16) ^ slot;
  z += 0x9e3779b97f4a7c15;
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
  z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
  return z ^ (z >> 31);
}

}  // namespace

const SlotMap* slot_map(Backends backends) {
  if (backends.empty()) return nullptr;
  const size_t wanted = std::min(backends.size(), kBackendsMax);
  for (const SlotMap& map : kSlotMaps) {
    if (wanted <= map.slots) return &map;
  }
  return nullptr;
}

// Rendezvous hashing with a cap: each slot goes to the backend of the highest weight that is not
// full. The first backends to be full are those past floor(slots / backends) once the surplus is
// given out.
std::vector<const port::Backend*> assign_slots(Backends backends, uint32_t slots) {
  if (slots == 0) return {};
  const size_t count = std::min(backends.size(), kBackendsMax);
  const size_t share = slots / count;
  size_t surplus = slots % count;
  std::vector<size_t> taken(count, 0);
  std::vector<const port::Backend*> assigned(slots);
  for (uint32_t slot = 0; slot < slots; slot++) {
    size_t best = count;
    uint64_t best_weight = 0;
    for (size_t i = 0; i < count; i++) {
      const bool full = taken[i] > share || (taken[i] == share && surplus == 0);
      if (full) continue;
      const uint64_t own = weight(backends[i], slot);
      if (best != count && own <= best_weight) continue;
      best = i;
      best_weight = own;
    }
    if (taken[best]++ == share) surplus--;
    assigned[slot] = &backends[best];
  }
  return assigned;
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
