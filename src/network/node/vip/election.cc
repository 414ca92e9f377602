// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/vip/election.h"

#include <algorithm>
#include <tuple>

#include "base/bytes.h"

namespace coracle::proxy {
namespace {

constexpr Duration kClaimEvery = milliseconds(100);
constexpr Duration kAdvertiseGapMin = milliseconds(20);
constexpr Duration kAnnounceEvery = milliseconds(500);
constexpr uint8_t kRepeats = 3;  // of what must not be lost

struct Contender {
  std::string_view mac;
  VipHealth health;
  VipRole role;
};

// Spreads the addresses over the nodes. A CRC alone is linear, and would favour some of them.
uint32_t preference(std::string_view mac, const Ip& address) {
  uint32_t mixed = crc32c(address.bytes(), crc32c(mac));
  mixed = (mixed ^ mixed >> 16) * 0x45d9f3b;
  return (mixed ^ mixed >> 16) * 0x45d9f3b;
}

bool preempts(VipHealth own, VipHealth other) {
  return own == VipHealth::kGood && other == VipHealth::kBad;
}

// Both sides come to the same result.
bool outranks(const Contender& a, const Contender& b, const Ip& address) {
  const auto rank = [&address](const Contender& own, const Contender& other) {
    return std::tuple(preempts(own.health, other.health), own.role, own.health,
                      preference(own.mac, address), own.mac);
  };
  return rank(a, b) > rank(b, a);
}

}  // namespace

void VipElection::set_addresses(const std::set<Ip>& addresses, Mono now) {
  std::erase_if(states_, [&](const auto& each) {
    if (addresses.contains(each.first)) return false;
    if (each.second.role != VipRole::kBackup) resign(each.first, now);
    return true;
  });
  for (const Ip& address : addresses) {
    if (const auto [added, is_new] = states_.try_emplace(address); is_new)
      claim(added->second, now);
  }
}

void VipElection::claim(State& state, Mono now) {
  state = {VipRole::kClaimant, now + kClaimFor, 0, {}};
  advertise_soon(now);
}

void VipElection::resign(const Ip& address, Mono now) {
  resignations_left_[address] = kRepeats;
  advertise_soon(now);
}

void VipElection::advertise_soon(Mono now) {
  const Mono at = std::max(now, advertised_at_ + kAdvertiseGapMin);
  if (!advertise_at_ || at < *advertise_at_) advertise_at_ = at;
}

// The others may have taken over while this process did not run.
void VipElection::reclaim_after_stall(Mono now) {
  if (!has_stalled(now)) return;
  for (auto& [address, state] : states_) {
    if (state.role != VipRole::kBackup) claim(state, now);
  }
}

void VipElection::receive(const Advertisement& advertisement, VipHealth health, Mono now) {
  if (advertisement.sender == own_mac_) return;
  reclaim_after_stall(now);
  for (const Advertisement::Entry& entry : advertisement.entries) {
    if (states_.contains(entry.address))
      receive_entry(advertisement, entry.role, entry.address, health, now);
  }
}

void VipElection::receive_entry(
    const Advertisement& from, VipRole role, const Ip& address, VipHealth health, Mono now) {
  State& state = states_[address];
  if (state.role == VipRole::kBackup) {
    if (role == VipRole::kBackup || preempts(health, from.health)) return claim(state, now);
    state.until = now + kHolderTimeout;
    return;
  }
  if (role != VipRole::kBackup &&
      outranks({from.sender, from.health, role}, {own_mac_, health, state.role}, address)) {
    // The winner may not have heard this node, and must learn that clients have.
    if (state.role == VipRole::kHolder) resign(address, now);
    state = {VipRole::kBackup, now + kHolderTimeout, 0, {}};
    return;
  }
  advertise_soon(now);
  if (state.role == VipRole::kHolder && role != VipRole::kClaimant)
    state.announcements_left = kRepeats;
}

VipElection::Effects VipElection::step(VipHealth health, Mono now) {
  reclaim_after_stall(now);
  Effects effects{{own_mac_, health}};
  for (auto& [address, state] : states_) {
    if (state.role == VipRole::kBackup && state.until <= now) claim(state, now);
    if (state.role == VipRole::kClaimant && state.until <= now) {
      state = {VipRole::kHolder, {}, kRepeats, now};
      advertise_soon(now);
    }
    if (state.announcements_left == 0 || now < state.announce_at) continue;
    effects.announced.push_back(address);
    state.announcements_left--;
    state.announce_at = now + kAnnounceEvery;
  }
  if (!advertise_at_ || now < *advertise_at_) return effects;
  std::vector<Advertisement::Entry>& entries = effects.advertisement.entries;
  for (const auto& [address, state] : states_) {
    if (state.role == VipRole::kBackup) continue;
    entries.push_back({address, state.role});
    resignations_left_.erase(address);
  }
  for (auto& [address, left] : resignations_left_) {
    entries.push_back({address, VipRole::kBackup});
    left--;
  }
  std::erase_if(resignations_left_, [](const auto& each) { return each.second == 0; });
  const bool only_holds =
      std::ranges::all_of(entries, [](const auto& each) { return each.role == VipRole::kHolder; });
  advertised_at_ = now;
  advertise_at_.reset();
  if (!entries.empty()) advertise_at_ = now + (only_holds ? kAdvertiseEvery : kClaimEvery);
  return effects;
}

std::optional<Mono> VipElection::next_step() const {
  std::optional<Mono> next = advertise_at_;
  const auto consider = [&next](Mono at) { next = std::min(next.value_or(at), at); };
  for (const auto& [address, state] : states_) {
    if (state.role != VipRole::kHolder) consider(state.until);
    if (state.announcements_left > 0) consider(state.announce_at);
  }
  return next;
}

std::set<Ip> VipElection::held() const {
  std::set<Ip> addresses;
  for (const auto& [address, state] : states_) {
    if (state.role == VipRole::kHolder) addresses.insert(address);
  }
  return addresses;
}

bool VipElection::holds(const Ip& address, Mono now) const {
  const auto found = states_.find(address);
  return found != states_.end() && found->second.role == VipRole::kHolder && !has_stalled(now);
}

}  // namespace coracle::proxy
