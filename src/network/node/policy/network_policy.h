// SPDX-License-Identifier: GPL-2.0-or-later
// NetworkPolicies and Pods, parsed once into what the compiler needs.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/object.h"
#include "api/selector.h"
#include "port/packet_filter.h"

namespace coracle::proxy {

struct PolicyPort {
  port::Transport transport = port::Transport::kTcp;
  std::string name;  // empty: the range counts
  uint16_t first = 0;
  uint16_t last = 65'535;
  friend bool operator==(const PolicyPort&, const PolicyPort&) = default;
};

struct PeerSelector {
  std::string ns;  // empty: `namespaces` selects them
  api::LabelSelector namespaces;
  api::LabelSelector pods;
  std::string key;          // equal for selectors that mean the same
  size_t requirements = 1;  // one more than the two selectors have
};

struct AddressRange {
  Ip first;
  Ip last;
  bool contains(const Ip& address) const {
    return first.is_ip6() == address.is_ip6() && first <= address && address <= last;
  }
};

struct TrafficRule {
  bool has_any_peer = false;
  std::vector<PeerSelector> selectors;
  std::vector<AddressRange> ranges;  // the ipBlocks without their exceptions
  std::vector<PolicyPort> ports;     // empty: all traffic
};

// For api::ObjectWork. A quarantined policy has no rules, but still isolates.
inline constexpr std::string_view kPolicyComponent = "network-policy";
inline constexpr size_t kPolicyEntriesMax = 8192;

struct NetworkPolicy {
  PeerSelector subjects;  // spec.podSelector, in the policy's namespace
  // Unset: the policy does not isolate in this direction.
  std::optional<std::vector<TrafficRule>> ingress;
  std::optional<std::vector<TrafficRule>> egress;
  size_t entries = 0;  // its rules, peers, exceptions and ports

  // Such a policy has no rules, but still isolates.
  bool is_too_large() const { return entries > kPolicyEntriesMax; }
};

struct PolicyPod {
  std::string ns;
  std::optional<std::string> labels;  // JSON; unset: they are not known
  std::vector<Ip> addresses = {};
  std::vector<PolicyPort> ports = {};  // the named ones
  friend bool operator==(const PolicyPod&, const PolicyPod&) = default;
};

NetworkPolicy parse_policy(const api::Object& object);
NetworkPolicy isolating_policy(std::string_view ns);  // of all Pods, in both directions
PolicyPod parse_policy_pod(const api::Object& pod);   // whole, or its api::network_view()
std::string labels_text(const api::Object& object);

}  // namespace coracle::proxy
