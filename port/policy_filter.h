// SPDX-License-Identifier: GPL-2.0-or-later
// What NetworkPolicies want the kernel to do, as plain data. Names of sets and chains may be any
// text; the port compares by them, and sends only what has changed.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "port/packet_filter.h"

namespace coracle::port {

struct PolicyRule {
  enum class Match : uint8_t {
    kAll,
    kSourceSet,  // `set` of address_sets
    kDestinationSet,
    kSourceRange,  // first to last
    kDestinationRange,
    kPortRange,  // transport, and first_port to last_port
    kPortSet,    // `set` of port_sets
  };
  enum class Action : uint8_t { kAccept, kJump, kDrop };

  Match match = Match::kAll;
  Action action = Action::kAccept;
  Transport transport = Transport::kTcp;
  uint16_t first_port = 0;
  uint16_t last_port = 0;
  Ip first = {};
  Ip last = {};
  std::string set = {};
  std::string chain = {};  // of kJump
  friend bool operator==(const PolicyRule&, const PolicyRule&) = default;
};

// Of one family. A new connection passes the egress chain of its source, then the ingress chain of
// its destination after any Service has translated it. What the node itself sends is not filtered,
// nor is a Pod's connection to itself.
struct PolicyRuleset {
  std::map<Ip, std::string> ingress;  // the chain of each isolated Pod
  std::map<Ip, std::string> egress;
  std::map<std::string, std::vector<PolicyRule>> chains;
  std::map<std::string, std::vector<Ip>> address_sets;
  std::map<std::string, std::vector<VirtualPort>> port_sets;
};

// A Pod may send only from its own addresses, and only to its gateway.
struct PodSources {
  // Of all Pods' links; one that is not listed may send nothing.
  std::vector<std::string> link_prefixes;
  Ip gateway;                                        // of the primary family
  std::map<std::string, std::vector<Ip>> addresses;  // by link, IPv4 first
};

class PolicyFilter {
 public:
  virtual ~PolicyFilter() = default;
  // Each is one transaction. A ruleset that isolates no Pod leaves no table.
  virtual Result<> apply(PolicyRuleset ruleset, bool is_ip6) = 0;
  virtual Result<> apply(const PodSources& sources) = 0;
  virtual bool is_intact() = 0;   // no other program has changed what was applied
  virtual Result<> remove() = 0;  // all tables; absent is fine
};

}  // namespace coracle::port
