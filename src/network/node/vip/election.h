// SPDX-License-Identifier: GPL-2.0-or-later
// Which node on a link holds each virtual IP address (VIP). A state machine without I/O.
//
// As in VRRP (RFC 5798) only the holder sends advertisements, and the backups take over when these
// stop. So it needs neither a leader nor a quorum, and writes nothing. Unlike in VRRP a backup
// first claims the address for a moment, so that only one of them announces it, and a holder keeps
// it against all but a healthy node when it is unhealthy itself.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ip.h"
#include "base/time.h"

namespace coracle::proxy {

inline constexpr Duration kAdvertiseEvery = milliseconds(250);
inline constexpr Duration kHolderTimeout = milliseconds(900);
inline constexpr Duration kClaimFor = milliseconds(300);

// The numbers are on the wire.
enum class VipHealth : uint8_t { kBad = 0, kDoubtful = 1, kGood = 2 };
enum class VipRole : uint8_t { kBackup = 0, kClaimant = 1, kHolder = 2 };

struct Advertisement {
  struct Entry {
    Ip address;
    VipRole role = VipRole::kBackup;  // kBackup: the sender has just given it up
    friend bool operator==(const Entry&, const Entry&) = default;
  };
  std::string sender;  // its hardware address
  VipHealth health = VipHealth::kBad;
  std::vector<Entry> entries = {};
};

class VipElection {
 public:
  struct Effects {
    Advertisement advertisement;     // to be sent, if it has entries
    std::vector<Ip> announced = {};  // by gratuitous ARP or unsolicited neighbour advertisement
  };

  explicit VipElection(std::string own_mac) : own_mac_(std::move(own_mac)) {}

  void set_addresses(const std::set<Ip>& addresses, Mono now);  // those that this node can serve
  void receive(const Advertisement& advertisement, VipHealth health, Mono now);
  Effects step(VipHealth health, Mono now);
  std::optional<Mono> next_step() const;  // none: it has no addresses and nothing left to send

  std::set<Ip> held() const;
  bool holds(const Ip& address, Mono now) const;
  const std::string& own_mac() const { return own_mac_; }

 private:
  struct State {
    VipRole role = VipRole::kBackup;
    Mono until;  // a backup claims then, and a claimant holds
    uint8_t announcements_left = 0;
    Mono announce_at;
  };

  void receive_entry(
      const Advertisement& from, VipRole role, const Ip& address, VipHealth health, Mono now);
  void claim(State& state, Mono now);
  void resign(const Ip& address, Mono now);
  void advertise_soon(Mono now);
  bool has_stalled(Mono now) const { return now - advertised_at_ > kHolderTimeout; }
  void reclaim_after_stall(Mono now);

  const std::string own_mac_;
  std::map<Ip, State> states_;
  std::map<Ip, uint8_t> resignations_left_;
  Mono advertised_at_;
  std::optional<Mono> advertise_at_;
};

}  // namespace coracle::proxy
