// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nft/nft_session.h"

#include <cerrno>

#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <sys/socket.h>

#include "port/linux/nft/nft_dump.h"

namespace coracle::port_linux {

// Notifications begin with the first commit. A subscriber in any network namespace slows down every
// transaction of the machine, and a server without an agent usually has no table to watch.
Result<> NftSession::open() {
  if (!requests_) requests_ = TRY(Netlink::open(NETLINK_NETFILTER));
  if (!events_) events_ = TRY(Netlink::open(NETLINK_NETFILTER));
  return {};
}

Result<> NftSession::commit(NftBatch& batch) {
  return commit(batch, false);
}

Result<> NftSession::commit_whole_table(NftBatch& batch) {
  return commit(batch, true);
}

// With a subscriber, the kernel would write a notification for each element of our own batch. So we
// unsubscribe meanwhile; the generation, which each transaction increments, shows whether another
// program committed in that time.
Result<> NftSession::commit(NftBatch& batch, bool is_whole) {
  const uint32_t before = TRY(generation());
  subscribe(false);
  read_events();
  Result<> committed = batch.commit(*requests_);
  subscribe(true);
  if (committed && is_whole) intact_.emplace(batch.family().number, batch.table());
  const Result<uint32_t> after = generation();
  if (after && *after - before <= (committed ? 1u : 0u)) return committed;
  intact_.clear();
  if (listener_ != nullptr) listener_->on_foreign_change();
  return committed;
}

// It looks first, because a transaction that fails is slow.
Result<> NftSession::delete_table(const Family& family, const char* table) {
  if (TRY(dump_objects(netlink(), NFT_MSG_GETTABLE, family.number, table)).empty()) return {};
  NftBatch batch(family, 0, table);
  batch.delete_table();
  return commit(batch);
}

bool NftSession::is_intact(const Family& family, const char* table) {
  read_events();
  return intact_.contains({family.number, table});
}

void NftSession::subscribe(bool on) {
  int group = NFNLGRP_NFTABLES;
  mnl_socket_setsockopt(events_->get(), on ? NETLINK_ADD_MEMBERSHIP : NETLINK_DROP_MEMBERSHIP,
                        &group, sizeof group);
}

Result<uint32_t> NftSession::generation() {
  Message request(nft_message(NFT_MSG_GETGEN), NLM_F_ACK);
  request.extra<nfgenmsg>();
  uint32_t id = 0;
  const auto take = [](const nlmsghdr* header, void* out) {
    *static_cast<uint32_t*>(out) = NftAttributes::of(*header).number(NFTA_GEN_ID);
    return static_cast<int>(MNL_CB_OK);
  };
  TRY(requests_->dump(request, take, &id, "read the nftables generation"));
  return id;
}

// The first attribute of a table, chain, rule, set or list of elements is the name of the table.
void NftSession::read_events() {
  alignas(nlmsghdr) char bytes[8192];
  bool has_changed = false;
  for (;; has_changed = true) {
    const ssize_t got = ::recv(events_fd(), bytes, sizeof bytes, MSG_DONTWAIT | MSG_TRUNC);
    if (got == 0 || (got < 0 && errno != ENOBUFS)) break;
    if (got < 0 || static_cast<size_t>(got) > sizeof bytes) {
      intact_.clear();
      continue;
    }
    int left = static_cast<int>(got);
    for (auto* header = reinterpret_cast<const nlmsghdr*>(bytes); mnl_nlmsg_ok(header, left);
         header = mnl_nlmsg_next(header, &left)) {
      if (header->nlmsg_type == nft_message(NFT_MSG_NEWGEN)) continue;
      intact_.erase({family_in(*header), NftAttributes::of(*header).text(NFTA_TABLE_NAME)});
    }
  }
  if (has_changed && listener_ != nullptr) listener_->on_foreign_change();
}

}  // namespace coracle::port_linux
