// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/redirect.h"

#include <netinet/in.h>
// After netinet/in.h, whose types it would otherwise define again.
#include <linux/netfilter.h>

#include "base/bytes.h"
#include "port/linux/nft/nft_expressions.h"
#include "port/linux/nft/slots.h"

namespace coracle::port_linux {
namespace {

constexpr const char* kRedirectTable = "coracle_vip";
constexpr NftSet kRedirectMap{
    "targets", {Part::kAddress, Part::kProtocol, Part::kPort}, {Part::kAddress, Part::kPort}};
constexpr int32_t kBeforeServices = -101;
constexpr NftChain kRedirectHooks[] = {{"prerouting", "nat", NF_INET_PRE_ROUTING, kBeforeServices},
                                       {"output", "nat", NF_INET_LOCAL_OUT, kBeforeServices}};

}  // namespace

Result<> NftRedirect::apply(const Ip& from, const Ip& to, uint16_t port) {
  TRY(session_.open());
  const Registers key = Registers().put(port::VirtualPort{from, port::Transport::kTcp, port});
  const Registers target = Registers().put(to).put(port);
  std::string wanted = join({key, target});
  const Family& family = family_of(from);
  if (wanted == applied_ && session_.is_intact(family, kRedirectTable)) return {};
  applied_.clear();
  NftBatch batch(family, 0, kRedirectTable);
  batch.replace_table();
  batch.add_set(kRedirectMap);
  for (const NftChain& hook : kRedirectHooks) {
    batch.add_chain(hook);
    NftRuleText rule(batch, hook.name);
    rule.destination_address().protocol().destination_port();
    batch.add_rule(rule.dnat_by(kRedirectMap.name).get());
  }
  batch.put_element(kRedirectMap.name, key, target);
  TRY(session_.commit_whole_table(batch));
  applied_ = std::move(wanted);
  return {};
}

Result<> NftRedirect::remove() {
  TRY(session_.open());
  applied_.clear();
  TRY(session_.delete_table(kIpv6, kRedirectTable));
  return session_.delete_table(kIpv4, kRedirectTable);
}

}  // namespace coracle::port_linux
