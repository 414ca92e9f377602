// SPDX-License-Identifier: GPL-2.0-or-later
// A server whose store is damaged (store/disk/damage.h): asks the others to take it back as a new
// member, proving by the cluster's own authority, which only servers hold, that it is one of them.
// Until then it serves nobody; its Pods go on. Whoever looks after the devices is told of each
// damage, that of single rows too: flash that begins to forget is to be replaced.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "api/client.h"
#include "api/event_recorder.h"
#include "base/result.h"
#include "cluster/host.h"
#include "cluster/identity.h"
#include "cluster/join/server_join.h"
#include "config/layout.h"
#include "port/clock.h"
#include "store/store.h"

namespace coracle::cluster {

// As whom to open a new store; the damaged one is set aside. Waits for servers that are away.
Result<store::Joining> replace_store(Host machine,
                                     const Config& config,
                                     const Layout& layout,
                                     const Identity& identity,
                                     const Error& damage);

// `damage` with the remedies of a server that is alone.
Error without_other_servers(const Config& config, const Error& damage);

// While a server runs: ends it when its store is found to be damaged, and tells of a replaced one
// when that has a vote again. Tells by an Event and by the Node's condition StoreDamaged, which is
// True until all can be read again, and for ten minutes at least.
class StoreMending final : store::StandingListener, api::Caller, port::Alarm {
 public:
  struct Parts {
    Host machine;
    store::Store& store;
    api::Client& client;
    std::string directory;  // of the store
    std::string node_name;
    Result<>& failure;  // why the server ended
  };
  explicit StoreMending(Parts parts);
  ~StoreMending();

 private:
  void on_standing() override;
  void on_row_damaged(const std::string& key) override;
  void on_answer(uint64_t, Result<api::ObjectRef>) override {}
  void on_alarm(port::Timer&) override;
  bool tell_replaced();  // false: the cluster does not know this server well enough yet
  void tell(const api::Object& node, std::string_view reason, const std::string& what);
  void set_condition(std::string_view status, std::string_view reason, std::string_view message);
  bool can_read(const std::string& key) const;
  std::string data_dir() const;
  void write_member_file();

  Parts parts_;
  std::string secrets_key_digest_;
  std::string member_text_;             // what member.json holds
  bool replaced_ = false;               // and nobody was told
  std::set<std::string> damaged_;       // storage keys
  std::unique_ptr<port::Timer> timer_;  // armed while there is something to tell
  api::EventRecorder recorder_;
  port::JobHandle fence_check_;
};

}  // namespace coracle::cluster
