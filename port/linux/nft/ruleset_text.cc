// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/ruleset_text.h"

#include <libnftnl/chain.h>
#include <libnftnl/rule.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include "base/owned.h"
#include "port/linux/nft/nft_dump.h"

namespace coracle::port_linux {

namespace {

int append_chain_or_rule(const nlmsghdr* message, void* out) {
  std::string& text = *static_cast<std::string*>(out);
  if (text.size() > 1024 * 1024) return MNL_CB_OK;
  char line[4096] = {};
  if (message->nlmsg_type == nft_message(NFT_MSG_NEWCHAIN)) {
    const Owned<nftnl_chain, nftnl_chain_free> chain(nftnl_chain_alloc());
    if (chain != nullptr && nftnl_chain_nlmsg_parse(message, chain.get()) == 0)
      nftnl_chain_snprintf(line, sizeof line - 1, chain.get(), NFTNL_OUTPUT_DEFAULT, 0);
  } else {
    const Owned<nftnl_rule, nftnl_rule_free> rule(nftnl_rule_alloc());
    if (rule != nullptr && nftnl_rule_nlmsg_parse(message, rule.get()) == 0)
      nftnl_rule_snprintf(line, sizeof line - 1, rule.get(), NFTNL_OUTPUT_DEFAULT, 0);
  }
  text.append(*line == '\0' ? "(libnftnl cannot read this entry)" : line).append("\n");
  return MNL_CB_OK;
}

}  // namespace

Result<std::string> ruleset_text() {
  Netlink netlink = TRY(Netlink::open(NETLINK_NETFILTER));
  std::string text;
  for (const uint16_t type : {NFT_MSG_GETCHAIN, NFT_MSG_GETRULE}) {
    Message request(nft_message(type), NLM_F_DUMP);
    request.extra<nfgenmsg>();
    TRY(netlink.dump(request, append_chain_or_rule, &text, "list nftables rules"));
  }
  return text;
}

}  // namespace coracle::port_linux
