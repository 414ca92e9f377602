// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/nft_expressions.h"

#include <arpa/inet.h>
#include <libnftnl/expr.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tuple_common.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>

namespace coracle::port_linux {
namespace {

constexpr uint32_t kFirst = NFT_REG32_00;  // registers of four bytes
constexpr uint32_t kPortOffset = 2;        // of the destination, in the TCP and UDP headers
constexpr std::string_view kOnes =
    "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff";

constexpr uint32_t registers(uint32_t bytes) {
  return (bytes + 3) / 4;
}

}  // namespace

NftRuleText::NftRuleText(const NftBatch& batch, const char* chain)
    : family_(batch.family()),
      rule_(nftnl_rule_alloc()) {
  ASSERT(rule_ != nullptr);
  nftnl_rule_set_u32(rule_.get(), NFTNL_RULE_FAMILY, family_.number);
  nftnl_rule_set_str(rule_.get(), NFTNL_RULE_TABLE, batch.table());
  nftnl_rule_set_str(rule_.get(), NFTNL_RULE_CHAIN, chain);
}

nftnl_expr* NftRuleText::add(const char* kind) {
  nftnl_expr* expression = nftnl_expr_alloc(kind);
  ASSERT(expression != nullptr);
  nftnl_rule_add_expr(rule_.get(), expression);
  return expression;
}

uint32_t NftRuleText::load(uint32_t bytes) {
  const uint32_t to = kFirst + loaded_;
  loaded_ += registers(bytes);
  return to;
}

uint32_t NftRuleText::use() {
  loaded_ = 0;
  return kFirst;
}

NftRuleText& NftRuleText::payload(uint32_t base, uint32_t offset, uint32_t bytes) {
  nftnl_expr* e = add("payload");
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_BASE, base);
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_OFFSET, offset);
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_LEN, bytes);
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_DREG, load(bytes));
  return *this;
}

NftRuleText& NftRuleText::source_address() {
  return payload(NFT_PAYLOAD_NETWORK_HEADER, family_.source_offset, family_.address_bytes);
}

NftRuleText& NftRuleText::destination_address() {
  return payload(NFT_PAYLOAD_NETWORK_HEADER, family_.source_offset + family_.address_bytes,
                 family_.address_bytes);
}

NftRuleText& NftRuleText::set_address(uint32_t offset, const Ip& address) {
  constexpr uint32_t kChecksumOffset = 10;
  constant(address);
  nftnl_expr* e = add("payload");
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_BASE, NFT_PAYLOAD_NETWORK_HEADER);
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_OFFSET, offset);
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_LEN, family_.address_bytes);
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_SREG, use());
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_CSUM_TYPE, NFT_PAYLOAD_CSUM_INET);
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_CSUM_OFFSET, kChecksumOffset);
  nftnl_expr_set_u32(e, NFTNL_EXPR_PAYLOAD_FLAGS, NFT_PAYLOAD_L4CSUM_PSEUDOHDR);
  return *this;
}

NftRuleText& NftRuleText::set_source(const Ip& address) {
  return set_address(family_.source_offset, address);
}

NftRuleText& NftRuleText::set_destination(const Ip& address) {
  return set_address(family_.source_offset + family_.address_bytes, address);
}

NftRuleText& NftRuleText::any_address() {
  return constant(family_.any);
}

NftRuleText& NftRuleText::constant(const Ip& address) {
  nftnl_expr* e = add("immediate");
  nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DREG, load(family_.address_bytes));
  nftnl_expr_set_data(e, NFTNL_EXPR_IMM_DATA, address.bytes().data(), family_.address_bytes);
  return *this;
}

NftRuleText& NftRuleText::destination_port() {
  return payload(NFT_PAYLOAD_TRANSPORT_HEADER, kPortOffset, 2);
}

NftRuleText& NftRuleText::meta(uint32_t key, uint32_t bytes) {
  nftnl_expr* e = add("meta");
  nftnl_expr_set_u32(e, NFTNL_EXPR_META_KEY, key);
  nftnl_expr_set_u32(e, NFTNL_EXPR_META_DREG, load(bytes));
  return *this;
}

NftRuleText& NftRuleText::input_link() {
  return meta(NFT_META_IIFNAME, IFNAMSIZ);
}

NftRuleText& NftRuleText::protocol() {
  return meta(NFT_META_L4PROTO);
}

NftRuleText& NftRuleText::random(uint32_t modulus, uint32_t offset) {
  nftnl_expr* e = add("numgen");
  nftnl_expr_set_u32(e, NFTNL_EXPR_NG_DREG, load(4));
  nftnl_expr_set_u32(e, NFTNL_EXPR_NG_MODULUS, modulus);
  nftnl_expr_set_u32(e, NFTNL_EXPR_NG_TYPE, NFT_NG_RANDOM);
  nftnl_expr_set_u32(e, NFTNL_EXPR_NG_OFFSET, offset);
  return *this;
}

nftnl_expr* NftRuleText::connection(uint32_t key, uint32_t bytes) {
  nftnl_expr* e = add("ct");
  nftnl_expr_set_u32(e, NFTNL_EXPR_CT_KEY, key);
  nftnl_expr_set_u32(e, NFTNL_EXPR_CT_DREG, load(bytes));
  return e;
}

NftRuleText& NftRuleText::original_destination() {
  nftnl_expr* e = connection(family_.original_destination, family_.address_bytes);
  nftnl_expr_set_u8(e, NFTNL_EXPR_CT_DIR, IP_CT_DIR_ORIGINAL);
  return *this;
}

NftRuleText& NftRuleText::original_port() {
  nftnl_expr* e = connection(NFT_CT_PROTO_DST, 2);
  nftnl_expr_set_u8(e, NFTNL_EXPR_CT_DIR, IP_CT_DIR_ORIGINAL);
  return *this;
}

nftnl_expr* NftRuleText::look_up(const char* set) {
  nftnl_expr* e = add("lookup");
  nftnl_expr_set_u32(e, NFTNL_EXPR_LOOKUP_SREG, use());
  nftnl_expr_set_str(e, NFTNL_EXPR_LOOKUP_SET, set);
  return e;
}

NftRuleText& NftRuleText::in_set(const char* set) {
  look_up(set);
  return *this;
}

NftRuleText& NftRuleText::not_in_set(const char* set) {
  nftnl_expr_set_u32(look_up(set), NFTNL_EXPR_LOOKUP_FLAGS, NFT_LOOKUP_F_INV);
  return *this;
}

NftRuleText& NftRuleText::equals(std::string_view start) {
  return compare(NFT_CMP_EQ, start.data(), static_cast<uint32_t>(start.size()));
}

NftRuleText& NftRuleText::differs(std::string_view start) {
  return compare(NFT_CMP_NEQ, start.data(), static_cast<uint32_t>(start.size()));
}

NftRuleText& NftRuleText::between(std::string_view first, std::string_view last) {
  if (first == last) return equals(first);
  const auto bytes = static_cast<uint32_t>(first.size());
  return compare(NFT_CMP_GTE, first.data(), bytes).compare(NFT_CMP_LTE, last.data(), bytes);
}

NftRuleText& NftRuleText::jump_by(const char* map) {
  nftnl_expr_set_u32(look_up(map), NFTNL_EXPR_LOOKUP_DREG, NFT_REG_VERDICT);
  return *this;
}

NftRuleText& NftRuleText::dnat_by(const char* map) {
  nftnl_expr_set_u32(look_up(map), NFTNL_EXPR_LOOKUP_DREG, kFirst);
  nftnl_expr* e = add("nat");
  nftnl_expr_set_u32(e, NFTNL_EXPR_NAT_TYPE, NFT_NAT_DNAT);
  nftnl_expr_set_u32(e, NFTNL_EXPR_NAT_FAMILY, family_.number);
  nftnl_expr_set_u32(e, NFTNL_EXPR_NAT_REG_ADDR_MIN, kFirst);
  nftnl_expr_set_u32(e, NFTNL_EXPR_NAT_REG_PROTO_MIN, kFirst + registers(family_.address_bytes));
  return *this;
}

nftnl_expr* NftRuleText::update(const char* set, uint32_t seconds) {
  nftnl_expr* e = add("dynset");
  nftnl_expr_set_str(e, NFTNL_EXPR_DYNSET_SET_NAME, set);
  nftnl_expr_set_u32(e, NFTNL_EXPR_DYNSET_OP, NFT_DYNSET_OP_UPDATE);
  nftnl_expr_set_u32(e, NFTNL_EXPR_DYNSET_SREG_KEY, use());
  nftnl_expr_set_u64(e, NFTNL_EXPR_DYNSET_TIMEOUT, uint64_t{seconds} * 1000);
  return e;
}

NftRuleText& NftRuleText::remember(const char* map, uint32_t seconds) {
  const uint32_t data = kFirst + loaded_ - registers(family_.address_bytes) - 1;
  nftnl_expr_set_u32(update(map, seconds), NFTNL_EXPR_DYNSET_SREG_DATA, data);
  return *this;
}

NftRuleText& NftRuleText::note_in(const char* set, uint32_t seconds) {
  update(set, seconds);
  return *this;
}

NftRuleText& NftRuleText::mask(const void* mask, uint32_t bytes) {
  constexpr Ip::Bytes kNone{};
  nftnl_expr* e = add("bitwise");
  nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_SREG, kFirst);
  nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_DREG, kFirst);
  nftnl_expr_set_u32(e, NFTNL_EXPR_BITWISE_LEN, bytes);
  nftnl_expr_set_data(e, NFTNL_EXPR_BITWISE_MASK, mask, bytes);
  nftnl_expr_set_data(e, NFTNL_EXPR_BITWISE_XOR, kNone.data(), bytes);
  return *this;
}

NftRuleText& NftRuleText::compare(uint32_t how, const void* value, uint32_t bytes) {
  nftnl_expr* e = add("cmp");
  nftnl_expr_set_u32(e, NFTNL_EXPR_CMP_SREG, use());
  nftnl_expr_set_u32(e, NFTNL_EXPR_CMP_OP, how);
  nftnl_expr_set_data(e, NFTNL_EXPR_CMP_DATA, value, bytes);
  return *this;
}

NftRuleText& NftRuleText::if_protocol(uint8_t number) {
  return protocol().compare(NFT_CMP_EQ, &number, sizeof number);
}

NftRuleText& NftRuleText::if_tcp() {
  return if_protocol(IPPROTO_TCP);
}

NftRuleText& NftRuleText::if_syn() {
  constexpr uint32_t kFlagsOffset = 13;
  const uint8_t syn = 0x02;
  const uint8_t none = 0;
  if_tcp().payload(NFT_PAYLOAD_TRANSPORT_HEADER, kFlagsOffset, 1);
  return mask(&syn, sizeof syn).compare(NFT_CMP_NEQ, &none, sizeof none);
}

NftRuleText& NftRuleText::if_established() {
  return if_any_of(NF_CT_STATE_BIT(IP_CT_ESTABLISHED) | NF_CT_STATE_BIT(IP_CT_RELATED),
                   NFT_CT_STATE);
}

NftRuleText& NftRuleText::if_not_dnat() {
  const uint32_t bits = IPS_DST_NAT;
  const uint32_t none = 0;
  connection(NFT_CT_STATUS, sizeof bits);
  return mask(&bits, sizeof bits).compare(NFT_CMP_EQ, &none, sizeof none);
}

NftRuleText& NftRuleText::if_any_of(uint32_t bits, uint32_t key) {
  const uint32_t none = 0;
  connection(key, sizeof bits);
  return mask(&bits, sizeof bits).compare(NFT_CMP_NEQ, &none, sizeof none);
}

NftRuleText& NftRuleText::if_new() {
  return if_any_of(NF_CT_STATE_BIT(IP_CT_NEW), NFT_CT_STATE);
}

NftRuleText& NftRuleText::if_lost() {
  return if_any_of(NF_CT_STATE_INVALID_BIT, NFT_CT_STATE);
}

NftRuleText& NftRuleText::if_dnat() {
  return if_any_of(IPS_DST_NAT, NFT_CT_STATUS);
}

NftRuleText& NftRuleText::to_network(uint8_t prefix) {
  const Ip all = *Ip::of(kOnes.substr(0, family_.address_bytes));
  const Ip ones = Cidr(all, prefix).network();
  return mask(ones.bytes().data(), family_.address_bytes);
}

NftRuleText& NftRuleText::compare_network(uint32_t how, const Cidr& network) {
  const Ip wanted = network.network();
  return to_network(network.prefix).compare(how, wanted.bytes().data(), family_.address_bytes);
}

NftRuleText& NftRuleText::not_in(const Cidr& network) {
  return compare_network(NFT_CMP_NEQ, network);
}

NftRuleText& NftRuleText::if_source_in(const Cidr& network) {
  return source_address().compare_network(NFT_CMP_EQ, network);
}

NftRuleText& NftRuleText::if_destination_in(const Cidr& network) {
  return destination_address().compare_network(NFT_CMP_EQ, network);
}

NftRuleText& NftRuleText::if_destination_not_in(const Cidr& network) {
  return destination_address().not_in(network);
}

NftRuleText& NftRuleText::if_not_loopback(uint32_t link) {
  const uint32_t loopback = 1;  // its index in every network namespace
  return meta(link).compare(NFT_CMP_NEQ, &loopback, sizeof loopback);
}

NftRuleText& NftRuleText::if_entering() {
  return if_not_loopback(NFT_META_IIF);
}

NftRuleText& NftRuleText::if_leaving() {
  return if_not_loopback(NFT_META_OIF);
}

NftRuleText& NftRuleText::if_link_named(uint32_t key, std::string_view link) {
  std::array<char, IFNAMSIZ> name{};
  link.copy(name.data(), name.size() - 1);
  return meta(key).compare(NFT_CMP_EQ, name.data(), name.size());
}

NftRuleText& NftRuleText::if_entering_by(std::string_view link) {
  return if_link_named(NFT_META_IIFNAME, link);
}

NftRuleText& NftRuleText::if_leaving_by(std::string_view link) {
  return if_link_named(NFT_META_OIFNAME, link);
}

NftRuleText& NftRuleText::do_not_track() {
  add("notrack");
  return *this;
}

NftRuleText& NftRuleText::if_of_this_node(uint32_t address) {
  const uint32_t local = RTN_LOCAL;
  nftnl_expr* e = add("fib");
  nftnl_expr_set_u32(e, NFTNL_EXPR_FIB_DREG, load(sizeof local));
  nftnl_expr_set_u32(e, NFTNL_EXPR_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE);
  nftnl_expr_set_u32(e, NFTNL_EXPR_FIB_FLAGS, address);
  return compare(NFT_CMP_EQ, &local, sizeof local);
}

NftRuleText& NftRuleText::if_to_this_node() {
  return if_of_this_node(NFTA_FIB_F_DADDR);
}

NftRuleText& NftRuleText::if_from_this_node() {
  return if_of_this_node(NFTA_FIB_F_SADDR);
}

NftRuleText& NftRuleText::masquerade() {
  add("masq");
  return *this;
}

// The kernel takes the smaller MTU of the routes to both ends, and never raises the option.
NftRuleText& NftRuleText::clamp_mss() {
  nftnl_expr* route = add("rt");
  nftnl_expr_set_u32(route, NFTNL_EXPR_RT_KEY, NFT_RT_TCPMSS);
  nftnl_expr_set_u32(route, NFTNL_EXPR_RT_DREG, kFirst);
  nftnl_expr* order = add("byteorder");
  nftnl_expr_set_u32(order, NFTNL_EXPR_BYTEORDER_SREG, kFirst);
  nftnl_expr_set_u32(order, NFTNL_EXPR_BYTEORDER_DREG, kFirst);
  nftnl_expr_set_u32(order, NFTNL_EXPR_BYTEORDER_OP, NFT_BYTEORDER_HTON);
  nftnl_expr_set_u32(order, NFTNL_EXPR_BYTEORDER_LEN, 2);
  nftnl_expr_set_u32(order, NFTNL_EXPR_BYTEORDER_SIZE, 2);
  return store_mss();
}

NftRuleText& NftRuleText::limit_mss(uint16_t bytes) {
  const uint16_t value = htons(bytes);
  nftnl_expr* e = add("immediate");
  nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DREG, kFirst);
  nftnl_expr_set_data(e, NFTNL_EXPR_IMM_DATA, &value, sizeof value);
  return store_mss();
}

NftRuleText& NftRuleText::store_mss() {
  constexpr uint8_t kMssOption = 2;
  nftnl_expr* option = add("exthdr");
  nftnl_expr_set_u32(option, NFTNL_EXPR_EXTHDR_OP, NFT_EXTHDR_OP_TCPOPT);
  nftnl_expr_set_u8(option, NFTNL_EXPR_EXTHDR_TYPE, kMssOption);
  nftnl_expr_set_u32(option, NFTNL_EXPR_EXTHDR_OFFSET, 2);
  nftnl_expr_set_u32(option, NFTNL_EXPR_EXTHDR_LEN, 2);
  nftnl_expr_set_u32(option, NFTNL_EXPR_EXTHDR_SREG, kFirst);
  return *this;
}

NftRuleText& NftRuleText::reset() {
  nftnl_expr* e = add("reject");
  nftnl_expr_set_u32(e, NFTNL_EXPR_REJECT_TYPE, NFT_REJECT_TCP_RST);
  nftnl_expr_set_u8(e, NFTNL_EXPR_REJECT_CODE, 0);
  return *this;
}

NftRuleText& NftRuleText::refuse() {
  nftnl_expr* e = add("reject");
  nftnl_expr_set_u32(e, NFTNL_EXPR_REJECT_TYPE, NFT_REJECT_ICMP_UNREACH);
  nftnl_expr_set_u8(e, NFTNL_EXPR_REJECT_CODE, family_.port_unreachable);
  return *this;
}

NftRuleText& NftRuleText::leave_to(uint32_t verdict, const char* chain) {
  nftnl_expr* e = add("immediate");
  nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_DREG, NFT_REG_VERDICT);
  nftnl_expr_set_u32(e, NFTNL_EXPR_IMM_VERDICT, verdict);
  if (chain != nullptr) nftnl_expr_set_str(e, NFTNL_EXPR_IMM_CHAIN, chain);
  return *this;
}

NftRuleText& NftRuleText::accept() {
  return leave_to(NF_ACCEPT, nullptr);
}

NftRuleText& NftRuleText::drop() {
  return leave_to(NF_DROP, nullptr);
}

NftRuleText& NftRuleText::go_to(const char* chain) {
  return leave_to(static_cast<uint32_t>(NFT_GOTO), chain);
}

NftRuleText& NftRuleText::jump(const char* chain) {
  return leave_to(static_cast<uint32_t>(NFT_JUMP), chain);
}

}  // namespace coracle::port_linux
