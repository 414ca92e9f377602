// SPDX-License-Identifier: GPL-2.0-or-later
// Reads what nftables holds.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "port/linux/netlink/family.h"
#include "port/linux/netlink/netlink.h"

namespace coracle::port_linux {

uint16_t nft_message(uint16_t type);  // the netlink type of an NFT_MSG_*
uint8_t family_in(const nlmsghdr& message);

// A sequence of netlink attributes. It borrows its bytes; an absent attribute reads as empty or 0.
class NftAttributes {
 public:
  explicit NftAttributes(std::string_view bytes) : bytes_(bytes) {}
  static NftAttributes of(const nlmsghdr& message);
  std::vector<std::string_view> all(uint16_t type) const;
  std::string_view bytes(uint16_t type) const;
  NftAttributes nested(uint16_t type) const { return NftAttributes(bytes(type)); }
  std::string text(uint16_t type) const;
  uint32_t number(uint16_t type) const;
  std::string_view whole() const { return bytes_; }

 private:
  std::string_view bytes_;
};

struct NftObject {
  uint8_t family = 0;
  std::string bytes;
  NftAttributes attributes() const { return NftAttributes(bytes); }
};

// `type` is an NFT_MSG_GET*. Family 0 and an empty table mean all; `set` is for elements.
Result<std::vector<NftObject>> dump_objects(Netlink& netlink,
                                            uint16_t type,
                                            uint8_t family,
                                            const std::string& table,
                                            const std::string& set = {});

struct TableContent {
  std::vector<std::string> chains;
  std::vector<std::string> sets;  // without anonymous ones, which go with their rule
};
// Empty if there is no such table.
Result<TableContent> list_table(Netlink& netlink, const Family& family, const std::string& table);

}  // namespace coracle::port_linux
