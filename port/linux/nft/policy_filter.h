// SPDX-License-Identifier: GPL-2.0-or-later
// The tables "coracle_policy". Those of the families ip and ip6 filter new connections in the
// forward and input hooks. That of the family bridge checks each frame that a Pod sends.
#pragma once

#include <map>
#include <string>

#include "port/linux/nft/policy_table.h"

namespace coracle::port_linux {

// Only its number is used.
inline constexpr Family kBridgeFamily{.number = AF_BRIDGE,
                                      .address_bytes = 4,
                                      .source_offset = 0,
                                      .original_destination = 0,
                                      .port_unreachable = 0,
                                      .address_type = kIpv4.address_type,
                                      .fib = "",
                                      .any = {},
                                      .loopback = {}};

class NftPolicyFilter final : public port::PolicyFilter {
 public:
  explicit NftPolicyFilter(NftSession& session)
      : families_{{{session, kIpv4}}, {{session, kIpv6}}},
        bridge_(session, kBridgeFamily) {}
  Result<> apply(port::PolicyRuleset ruleset, bool is_ip6) override;
  Result<> apply(const port::PodSources& sources) override;
  bool is_intact() override;
  Result<> remove() override;

 private:
  struct Applied {
    PolicyTable table;
    port::PolicyRuleset ruleset = {};
    std::map<std::string, std::string> names = {};  // in the kernel, by kind and the ruleset's
  };
  PolicyContent translate(const port::PolicyRuleset& ruleset, Applied& applied);
  bool change(const port::PolicyRuleset& ruleset, Applied& applied);

  Applied families_[2];  // IPv4, IPv6
  PolicyTable bridge_;
  PolicyContent bridge_content_;
  uint64_t last_name_ = 0;
};

}  // namespace coracle::port_linux
