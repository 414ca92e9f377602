// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/nft_dump.h"

#include <algorithm>
#include <cstring>

#include <arpa/inet.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

namespace coracle::port_linux {

uint16_t nft_message(uint16_t type) {
  return static_cast<uint16_t>(NFNL_SUBSYS_NFTABLES << 8 | type);
}

uint8_t family_in(const nlmsghdr& message) {
  return static_cast<const nfgenmsg*>(mnl_nlmsg_get_payload(&message))->nfgen_family;
}

NftAttributes NftAttributes::of(const nlmsghdr& message) {
  const std::string_view payload(static_cast<const char*>(mnl_nlmsg_get_payload(&message)),
                                 mnl_nlmsg_get_payload_len(&message));
  return NftAttributes(payload.substr(std::min(payload.size(), sizeof(nfgenmsg))));
}

std::vector<std::string_view> NftAttributes::all(uint16_t type) const {
  std::vector<std::string_view> found;
  for (std::string_view rest = bytes_; rest.size() >= sizeof(nlattr);) {
    nlattr head;
    std::memcpy(&head, rest.data(), sizeof head);
    if (head.nla_len < sizeof head || head.nla_len > rest.size()) break;
    if (mnl_attr_get_type(&head) == type)
      found.push_back(rest.substr(sizeof head, head.nla_len - sizeof head));
    rest.remove_prefix(std::min(rest.size(), (size_t{head.nla_len} + 3) / 4 * 4));
  }
  return found;
}

std::string_view NftAttributes::bytes(uint16_t type) const {
  const std::vector<std::string_view> found = all(type);
  return found.empty() ? std::string_view() : found.front();
}

std::string NftAttributes::text(uint16_t type) const {
  const std::string_view value = bytes(type);
  return std::string(value.substr(0, value.find('\0')));
}

uint32_t NftAttributes::number(uint16_t type) const {
  const std::string_view value = bytes(type);
  uint32_t wire = 0;
  if (value.size() == sizeof wire) std::memcpy(&wire, value.data(), sizeof wire);
  return ntohl(wire);
}

// The table is attribute 1 in all these messages. The kernel does not filter every dump by it.
Result<std::vector<NftObject>> dump_objects(Netlink& netlink,
                                            uint16_t type,
                                            uint8_t family,
                                            const std::string& table,
                                            const std::string& set) {
  Message request(nft_message(type), NLM_F_DUMP);
  request.extra<nfgenmsg>().nfgen_family = family;
  if (!table.empty()) mnl_attr_put_strz(request.get(), NFTA_TABLE_NAME, table.c_str());
  if (!set.empty()) mnl_attr_put_strz(request.get(), NFTA_SET_ELEM_LIST_SET, set.c_str());
  struct Found {
    const std::string& table;
    std::vector<NftObject> objects;
  } found{table, {}};
  const auto take = [](const nlmsghdr* header, void* out) {
    Found& to = *static_cast<Found*>(out);
    const NftAttributes attributes = NftAttributes::of(*header);
    if (to.table.empty() || attributes.text(NFTA_TABLE_NAME) == to.table)
      to.objects.push_back({family_in(*header), std::string(attributes.whole())});
    return static_cast<int>(MNL_CB_OK);
  };
  const Result<> dumped = netlink.dump(request, take, &found, "list nftables objects");
  if (!dumped) discard_input(netlink);  // the rest of an interrupted dump
  if (!dumped && dumped.error().code != Code::kNotFound) return dumped.error();
  return std::move(found.objects);
}

Result<TableContent> list_table(Netlink& netlink, const Family& family, const std::string& table) {
  TableContent content;
  for (const NftObject& chain : TRY(dump_objects(netlink, NFT_MSG_GETCHAIN, family.number, table)))
    content.chains.push_back(chain.attributes().text(NFTA_CHAIN_NAME));
  for (const NftObject& set : TRY(dump_objects(netlink, NFT_MSG_GETSET, family.number, table))) {
    if ((set.attributes().number(NFTA_SET_FLAGS) & NFT_SET_ANONYMOUS) == 0)
      content.sets.push_back(set.attributes().text(NFTA_SET_NAME));
  }
  return content;
}

}  // namespace coracle::port_linux
