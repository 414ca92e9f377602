// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/clients.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include <arpa/inet.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include "port/linux/nft/table_frame.h"

namespace coracle::port_linux {
namespace {

constexpr int kTries = 3;

struct Search {
  const port::Ruleset& ruleset;
  std::vector<std::string> stale;  // keys
};

std::string_view value_of(const nlattr* nest) {
  std::string_view value;
  const auto take = [](const nlattr* attribute, void* out) {
    if (mnl_attr_get_type(attribute) == NFTA_DATA_VALUE)
      *static_cast<std::string_view*>(out) = {
          static_cast<const char*>(mnl_attr_get_payload(attribute)),
          mnl_attr_get_payload_len(attribute)};
    return static_cast<int>(MNL_CB_OK);
  };
  mnl_attr_parse_nested(nest, take, &value);
  return value;
}

uint16_t port_at(std::string_view bytes, size_t offset) {
  uint16_t value = 0;
  std::memcpy(&value, bytes.data() + offset, sizeof value);
  return ntohs(value);
}

// The key is (client, address, protocol, port), the data (address, port).
bool is_stale(const port::Ruleset& ruleset, std::string_view key, std::string_view data) {
  const size_t bytes = family_of(ruleset.service_cidr).address_bytes;
  if (key.size() != 2 * bytes + 8 || data.size() != bytes + 4) return false;
  const port::VirtualPort at{*Ip::of(key.substr(bytes, bytes)),
                             static_cast<port::Transport>(static_cast<uint8_t>(key[2 * bytes])),
                             port_at(key, 2 * bytes + 4)};
  const port::Backend backend{*Ip::of(data.substr(0, bytes)), port_at(data, bytes)};
  const port::VirtualService* service = ruleset.service_at(at);
  if (service == nullptr || service->affinity_seconds == 0) return true;
  // The node itself is taken for one from outside: it may have to choose again.
  const bool pod = ruleset.is_pod_address(*Ip::of(key.substr(0, bytes)));
  const std::vector<port::Backend>& backends = pod ? service->for_inside() : service->backends;
  return !std::binary_search(backends.begin(), backends.end(), backend);
}

struct Element {
  std::string_view key;
  std::string_view data;
};

int take_part(const nlattr* attribute, void* out) {
  Element& element = *static_cast<Element*>(out);
  const uint16_t type = mnl_attr_get_type(attribute);
  if (type == NFTA_SET_ELEM_KEY) element.key = value_of(attribute);
  if (type == NFTA_SET_ELEM_DATA) element.data = value_of(attribute);
  return MNL_CB_OK;
}

int take_element(const nlattr* attribute, void* out) {
  Search& search = *static_cast<Search*>(out);
  Element element;
  mnl_attr_parse_nested(attribute, take_part, &element);
  if (is_stale(search.ruleset, element.key, element.data)) search.stale.emplace_back(element.key);
  return MNL_CB_OK;
}

int take_list(const nlattr* attribute, void* out) {
  if (mnl_attr_get_type(attribute) != NFTA_SET_ELEM_LIST_ELEMENTS) return MNL_CB_OK;
  return mnl_attr_parse_nested(attribute, take_element, out);
}

int take_message(const nlmsghdr* header, void* out) {
  return mnl_attr_parse(header, sizeof(nfgenmsg), take_list, out);
}

Result<std::vector<std::string>> list_stale(Netlink& netlink, const port::Ruleset& ruleset) {
  Message message((NFNL_SUBSYS_NFTABLES << 8) | NFT_MSG_GETSETELEM, NLM_F_DUMP);
  message.extra<nfgenmsg>().nfgen_family = family_of(ruleset.service_cidr).number;
  mnl_attr_put_strz(message.get(), NFTA_SET_ELEM_LIST_TABLE, kNftTable);
  mnl_attr_put_strz(message.get(), NFTA_SET_ELEM_LIST_SET, kClientMap);
  Search search{ruleset, {}};
  const Result<> listed =
      netlink.dump(message, take_message, &search, "list session affinity entries");
  // No service ever asked for affinity.
  if (!listed && listed.error().code == Code::kNotFound) return search.stale;
  if (!listed) return listed.error();
  return search.stale;
}

}  // namespace

// A client that is forgotten by its timeout meanwhile makes the kernel refuse the whole batch: look
// again then.
Result<size_t> forget_stale_clients(NftSession& session, const port::Ruleset& ruleset) {
  Result<> done;
  for (int i = 0; i < kTries; i++) {
    const std::vector<std::string> stale = TRY(list_stale(session.netlink(), ruleset));
    if (stale.empty()) return size_t{0};
    NftBatch batch(family_of(ruleset.service_cidr));
    for (const std::string& key : stale)
      batch.delete_element(kClientMap, key);
    done = session.commit(batch);
    if (done) return stale.size();
  }
  return done.error();
}

}  // namespace coracle::port_linux
