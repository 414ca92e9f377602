// SPDX-License-Identifier: GPL-2.0-or-later
// Reads and writes the attributes of rtnetlink messages.
#pragma once

#include <array>
#include <string>

#include "port/linux/netlink/family.h"
#include "port/linux/netlink/netlink.h"

namespace coracle::port_linux {

struct Attributes {
  std::array<const nlattr*, 64> at{};
  static int take(const nlattr* attribute, void* self) {
    const uint16_t type = mnl_attr_get_type(attribute);
    if (type < 64) static_cast<Attributes*>(self)->at[type] = attribute;
    return MNL_CB_OK;
  }
  Attributes nested(unsigned type) const {
    Attributes inner;
    if (at[type] != nullptr) mnl_attr_parse_nested(at[type], take, &inner);
    return inner;
  }
  std::string_view bytes(unsigned type) const {
    if (at[type] == nullptr) return {};
    return {static_cast<const char*>(mnl_attr_get_payload(at[type])),
            mnl_attr_get_payload_len(at[type])};
  }
  std::string text(unsigned type) const {
    return std::string(bytes(type).substr(0, bytes(type).find('\0')));
  }
  uint32_t u32(unsigned type) const { return at[type] != nullptr ? mnl_attr_get_u32(at[type]) : 0; }
  // Absent: the one whose bytes are all zero, as in a default route.
  std::optional<Ip> ip(unsigned type, unsigned char family) const {
    if (at[type] == nullptr) return family == kIpv6.number ? kIpv6.any : kIpv4.any;
    return Ip::of(bytes(type));
  }
};

inline void put_ip(Message& message, uint16_t type, const Ip& ip) {
  mnl_attr_put(message.get(), type, ip.bytes().size(), ip.bytes().data());
}

}  // namespace coracle::port_linux
