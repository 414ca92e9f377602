// SPDX-License-Identifier: GPL-2.0-or-later
// The connection to nftables that all our tables share. It knows from the kernel's notifications
// which tables another program has changed since we wrote them.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "port/linux/nft/nft_batch.h"

namespace coracle::port_linux {

class NftSession {
 public:
  class Listener {
   public:
    // Of any table. May be called from inside any method of the session.
    virtual void on_foreign_change() = 0;

   protected:
    ~Listener() = default;
  };

  Result<> open();  // idempotent; all other methods but listen() need it
  Netlink& netlink() { return *requests_; }
  Result<> commit(NftBatch& batch);
  // The batch replaces all that its table holds, so the table is intact afterwards.
  Result<> commit_whole_table(NftBatch& batch);
  Result<> delete_table(const Family& family, const char* table);  // absent is fine
  bool is_intact(const Family& family, const char* table);

  void listen(Listener* listener) { listener_ = listener; }
  int events_fd() { return mnl_socket_get_fd(events_->get()); }
  void read_events();

 private:
  Result<> commit(NftBatch& batch, bool is_whole);
  Result<uint32_t> generation();
  void subscribe(bool on);

  std::optional<Netlink> requests_;
  std::optional<Netlink> events_;
  std::set<std::pair<uint8_t, std::string>> intact_;  // family and name
  Listener* listener_ = nullptr;
};

}  // namespace coracle::port_linux
