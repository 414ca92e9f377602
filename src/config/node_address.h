// SPDX-License-Identifier: GPL-2.0-or-later
// Which of the host's addresses in the cluster's primary family is the node's. The choice at a
// start depends only on the options, the host's addresses, and <data-dir>/node-address, which names
// the address that last reached the other nodes. AddressWatch keeps that file, and says when a
// start would choose better.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/client.h"
#include "base/callback.h"
#include "config/config.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "port/links.h"

namespace coracle {

// Later ones are preferred.
enum class AddressRank : uint8_t {
  kNone,
  kPrivate,  // of a container bridge, or link-local
  kModem,
  kOrdinary,
  kDefaultRoute,
  kRoutedToJoin,
  kRememberedLink,
  kBesideJoin,
  kRemembered,
};

struct NodeAddress {
  Ip address = Ip4{0x7f000001};  // loopback while the host has no other
  std::string link;
  AddressRank rank = AddressRank::kNone;
};

NodeAddress choose_node_address(const Config& config,
                                port::Disk& disk,
                                const std::vector<port::HostAddress>& addresses);

// Whether the host has an IPv6 address for a node, and of IPv4 at most link-local ones and those of
// container bridges.
bool has_only_ip6(const Config& config, port::Disk& disk, port::Links& links);

class AddressWatch final : port::Alarm {
 public:
  struct Context {
    const Config& config;
    port::Clock& clock;
    port::Disk& disk;
    port::JobQueue& job_queue;
    port::Links& links;
    const api::State& state;
  };

  // After `on_change`, the daemon must start again.
  AddressWatch(const Context& context,
               std::string node_name,
               NodeAddress current,
               Callback<> on_change);

  void check();                             // the host's addresses or routes have changed
  void observe(const api::Change& change);  // of any object

 private:
  struct Peer {
    Ip address;
    bool is_earlier = false;  // by name, than this node
  };

  void add_peer(const api::Object& node);
  void on_alarm(port::Timer&) override { check(); }
  bool follow_peers(const std::vector<port::HostAddress>& addresses, bool is_overdue);

  void remember(const std::string& line);

  Context context_;
  Callback<> on_change_;
  const std::string node_name_;
  const NodeAddress current_;
  std::vector<Peer> peers_;       // read from the state again while it is empty
  std::optional<Mono> deadline_;  // of a change that waits
  std::string remembered_;        // the contents of the file
  std::unique_ptr<port::Timer> timer_;
  port::JobHandle saving_;
};

}  // namespace coracle
