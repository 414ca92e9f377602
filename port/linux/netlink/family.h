// SPDX-License-Identifier: GPL-2.0-or-later
// What differs between IPv4 and IPv6 for the kernel; netfilter has a table for each.
#pragma once

#include <linux/netfilter/nf_tables.h>
#include <sys/socket.h>

#include "base/ip.h"

namespace coracle::port_linux {

struct Family {
  uint8_t number;  // to netfilter, too
  uint32_t address_bytes;
  uint32_t source_offset;  // in the header of a packet; the destination is behind it
  uint32_t original_destination;
  uint8_t port_unreachable;  // code of the ICMP message
  uint32_t address_type;     // as the nft tool numbers types
  const char* fib;           // option of the kernel: it can tell its own addresses
  Ip any;
  Cidr loopback;
};

inline constexpr Family kIpv4{.number = AF_INET,
                              .address_bytes = 4,
                              .source_offset = 12,
                              .original_destination = NFT_CT_DST_IP,
                              .port_unreachable = 3,
                              .address_type = 7,
                              .fib = "NFT_FIB_IPV4",
                              .any = {},
                              .loopback = Cidr4{{0x7f000000}, 8}};
inline constexpr Family kIpv6{
    .number = AF_INET6,
    .address_bytes = 16,
    .source_offset = 8,
    .original_destination = NFT_CT_DST_IP6,
    .port_unreachable = 4,
    .address_type = 8,
    .fib = "NFT_FIB_IPV6",
    .any = Ip(Ip::Bytes{}),
    .loopback = {Ip(Ip::Bytes{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}), 128}};

inline const Family& family_of(const Ip& address) {
  return address.is_ip6() ? kIpv6 : kIpv4;
}

inline const Family& family_of(const Cidr& network) {
  return family_of(network.address);
}

}  // namespace coracle::port_linux
