// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/forward_drop.h"

#include <algorithm>

#include <netinet/in.h>
// After netinet/in.h, whose types it would otherwise define again.
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include "base/bytes.h"
#include "port/linux/nft/nft_batch.h"
#include "port/linux/nft/nft_dump.h"

namespace coracle::port_linux {
namespace {

enum class Ending : uint8_t { kNone, kAccept, kDrop };

// What a rule without any condition does to every packet.
Ending ending_of(const NftObject& rule) {
  for (const std::string_view each :
       rule.attributes().nested(NFTA_RULE_EXPRESSIONS).all(NFTA_LIST_ELEM)) {
    const NftAttributes expression(each);
    const NftAttributes data = expression.nested(NFTA_EXPR_DATA);
    const std::string name = expression.text(NFTA_EXPR_NAME);
    if (name == "counter" || name == "log") continue;
    // iptables-nft writes its REJECT as a target, whose name is attribute 1.
    if (name == "reject" || (name == "target" && data.text(1) == "REJECT")) return Ending::kDrop;
    const NftAttributes verdict = data.nested(NFTA_IMMEDIATE_DATA).nested(NFTA_DATA_VERDICT);
    if (name != "immediate" || verdict.whole().empty()) return Ending::kNone;
    const uint32_t code = verdict.number(NFTA_VERDICT_CODE);
    if (code == NF_DROP) return Ending::kDrop;
    return code == NF_ACCEPT ? Ending::kAccept : Ending::kNone;
  }
  return Ending::kNone;
}

bool ends_in_drop(const NftAttributes& chain, const std::vector<NftObject>& rules) {
  for (const NftObject& rule : rules) {
    if (rule.attributes().text(NFTA_RULE_CHAIN) != chain.text(NFTA_CHAIN_NAME)) continue;
    if (const Ending ending = ending_of(rule); ending != Ending::kNone)
      return ending == Ending::kDrop;
  }
  return chain.number(NFTA_CHAIN_POLICY) == NF_DROP;
}

std::string as_value(std::string_view bytes) {
  const nlattr head{static_cast<uint16_t>(sizeof(nlattr) + bytes.size()), NFTA_DATA_VALUE};
  return join({{reinterpret_cast<const char*>(&head), sizeof head}, bytes});
}

// How a rule or a set element would spell the link ("coracle0", "coracle*") or the network. A
// prefix of whole bytes is compared as only those bytes.
std::vector<std::string> spellings(const Cidr& pods, const std::string& pod_link) {
  std::vector<std::string> all = {pod_link + '\0'};
  for (size_t size = std::min<size_t>(3, pod_link.size()); size <= pod_link.size(); ++size)
    all.push_back(as_value(pod_link.substr(0, size)));
  for (uint8_t prefix = 8; prefix <= pods.prefix; ++prefix) {
    const Ip network = Cidr(pods.address, prefix).network();
    all.push_back(as_value(network.bytes()));
    if (prefix % 8 == 0) all.push_back(as_value(network.bytes().substr(0, prefix / 8)));
  }
  return all;
}

bool mentions(const std::vector<NftObject>& objects, const std::vector<std::string>& words) {
  return std::ranges::any_of(objects, [&](const NftObject& object) {
    return std::ranges::any_of(words, [&](const std::string& word) {
      return object.bytes.find(word) != std::string::npos;
    });
  });
}

// Elements are searched as they arrive, because a block list can have many thousand.
Result<bool> sets_mention(Netlink& netlink,
                          uint8_t family,
                          const std::string& table,
                          const std::vector<std::string>& words) {
  struct WordSearch {
    const std::vector<std::string>& words;
    bool found = false;
  } search{words};
  const auto take = [](const nlmsghdr* header, void* out) {
    WordSearch& in = *static_cast<WordSearch*>(out);
    in.found =
        in.found || mentions({{0, std::string(NftAttributes::of(*header).whole())}}, in.words);
    return static_cast<int>(MNL_CB_OK);
  };
  for (const NftObject& set : TRY(dump_objects(netlink, NFT_MSG_GETSET, family, table))) {
    Message request(nft_message(NFT_MSG_GETSETELEM), NLM_F_DUMP);
    request.extra<nfgenmsg>().nfgen_family = family;
    mnl_attr_put_strz(request.get(), NFTA_SET_ELEM_LIST_TABLE, table.c_str());
    mnl_attr_put_strz(request.get(), NFTA_SET_ELEM_LIST_SET,
                      set.attributes().text(NFTA_SET_NAME).c_str());
    const Result<> dumped = netlink.dump(request, take, &search, "list set elements");
    if (!dumped) discard_input(netlink);
    TRY(dumped);
    if (search.found) return true;
  }
  return false;
}

}  // namespace

Result<std::string> find_dropping_chain(Netlink& netlink,
                                        const Cidr& pods,
                                        const std::string& pod_link) {
  const std::vector<NftObject> chains = TRY(dump_objects(netlink, NFT_MSG_GETCHAIN, 0, {}));
  for (const NftObject& each : chains) {
    const NftAttributes chain = each.attributes();
    const std::string table = chain.text(NFTA_CHAIN_TABLE);
    const bool is_inet = each.family == NFPROTO_INET;
    if ((!is_inet && each.family != family_of(pods).number) || table.starts_with(kNftTable) ||
        chain.nested(NFTA_CHAIN_HOOK).number(NFTA_HOOK_HOOKNUM) != NF_INET_FORWARD)
      continue;
    const std::vector<NftObject> rules =
        TRY(dump_objects(netlink, NFT_MSG_GETRULE, each.family, table));
    const std::vector<std::string> words = spellings(pods, pod_link);
    if (!ends_in_drop(chain, rules) || mentions(rules, words)) continue;
    if (TRY(sets_mention(netlink, each.family, table, words))) continue;
    const std::string_view family = pods.is_ip6() ? "ip6" : "ip";
    return join({is_inet ? "inet" : family, " ", table, " ", chain.text(NFTA_CHAIN_NAME)});
  }
  return std::string();
}

}  // namespace coracle::port_linux
