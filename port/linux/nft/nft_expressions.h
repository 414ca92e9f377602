// SPDX-License-Identifier: GPL-2.0-or-later
// The dozen nftables expressions that the table is made of, in the words of the nft language.
#pragma once

#include "port/linux/nft/nft_batch.h"

namespace coracle::port_linux {

// What a rule loads lies in consecutive registers, in the order in which it asks for it, as the
// parts of a key do. What looks at it, from the first on, uses it up.
class NftRuleText {
 public:
  NftRuleText(const NftBatch& batch, const char* chain);  // of the batch's family
  const nftnl_rule& get() const { return *rule_; }

  // --- Load one part.
  NftRuleText& source_address();
  NftRuleText& destination_address();
  NftRuleText& any_address();
  NftRuleText& protocol();
  NftRuleText& destination_port();
  NftRuleText& random(uint32_t modulus, uint32_t offset);
  NftRuleText& original_destination();  // of the first packet, before any translation
  NftRuleText& original_port();         // likewise
  NftRuleText& input_link();            // meta iifname
  NftRuleText& payload(uint32_t base, uint32_t offset, uint32_t bytes);

  // --- Look at what is loaded: the rule ends unless it is there.
  NftRuleText& in_set(const char* set);
  NftRuleText& not_in_set(const char* set);
  NftRuleText& equals(std::string_view start);  // compares only as many bytes
  NftRuleText& differs(std::string_view start);
  NftRuleText& between(std::string_view first, std::string_view last);  // in network order
  NftRuleText& jump_by(const char* map);  // to the chain that the map has for it
  NftRuleText& dnat_by(const char* map);  // to the address and port that the map has for it
  NftRuleText& not_in(const Cidr& network);
  // The last two parts are an address and a port. Puts them under the others into a map of
  // NftSet::by_rules, for so long. A key that is there keeps its data and starts anew. The rule
  // ends if the map is full.
  NftRuleText& remember(const char* map, uint32_t seconds);
  NftRuleText& note_in(const char* set, uint32_t seconds);  // likewise, into a set
  NftRuleText& to_network(uint8_t prefix);  // clears the host bits of the one loaded address

  // --- With nothing loaded.
  NftRuleText& if_tcp();
  NftRuleText& if_protocol(uint8_t number);
  NftRuleText& if_syn();
  NftRuleText& if_established();  // ct state established,related
  NftRuleText& if_not_dnat();
  NftRuleText& if_new();       // ct state new
  NftRuleText& if_lost();      // ct state invalid
  NftRuleText& if_dnat();      // ct status dnat
  NftRuleText& if_entering();  // meta iif != lo
  NftRuleText& if_leaving();   // meta oif != lo
  NftRuleText& if_entering_by(std::string_view link);
  NftRuleText& if_leaving_by(std::string_view link);
  NftRuleText& if_to_this_node();    // fib daddr type local
  NftRuleText& if_from_this_node();  // fib saddr type local
  NftRuleText& if_source_in(const Cidr& network);
  NftRuleText& if_destination_in(const Cidr& network);
  NftRuleText& if_destination_not_in(const Cidr& network);
  NftRuleText& masquerade();
  NftRuleText& do_not_track();
  // These change one IPv4 packet and its checksums, without connection tracking.
  NftRuleText& set_source(const Ip& address);
  NftRuleText& set_destination(const Ip& address);
  NftRuleText& reset();      // reject with tcp reset
  NftRuleText& refuse();     // reject with icmp port-unreachable
  NftRuleText& clamp_mss();  // tcp option maxseg size set rt mtu
  NftRuleText& limit_mss(uint16_t bytes);
  NftRuleText& accept();
  NftRuleText& drop();
  NftRuleText& go_to(const char* chain);
  NftRuleText& jump(const char* chain);

 private:
  nftnl_expr* add(const char* kind);
  uint32_t load(uint32_t bytes);  // the register to put them into
  uint32_t use();                 // the first register; nothing is loaded any more
  nftnl_expr* connection(uint32_t key, uint32_t bytes);
  nftnl_expr* look_up(const char* set);
  NftRuleText& store_mss();  // of the first register
  nftnl_expr* update(const char* set, uint32_t seconds);
  NftRuleText& if_link_named(uint32_t key, std::string_view link);
  NftRuleText& constant(const Ip& address);
  NftRuleText& set_address(uint32_t offset, const Ip& address);
  NftRuleText& meta(uint32_t key, uint32_t bytes = 4);
  NftRuleText& mask(const void* mask, uint32_t bytes);
  NftRuleText& compare(uint32_t how, const void* value, uint32_t bytes);
  NftRuleText& compare_network(uint32_t how, const Cidr& network);
  NftRuleText& if_any_of(uint32_t bits, uint32_t key);
  NftRuleText& if_not_loopback(uint32_t link);
  NftRuleText& if_of_this_node(uint32_t address);
  NftRuleText& leave_to(uint32_t verdict, const char* chain);

  const Family& family_;
  NftRule rule_;
  uint32_t loaded_ = 0;  // registers
};

}  // namespace coracle::port_linux
