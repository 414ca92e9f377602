// SPDX-License-Identifier: GPL-2.0-or-later
// Reports each damage of a running server's store (store/disk/damage.h), that of single rows too:
// flash that begins to lose data should be replaced.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "api/client.h"
#include "api/event_recorder.h"
#include "api/writer.h"
#include "base/callback.h"
#include "base/result.h"
#include "cluster/host.h"
#include "port/clock.h"
#include "store/store.h"

namespace coracle::cluster {

// While a server runs: ends it when its store is found to be damaged, and tells of a replaced one
// when that has a vote again. Tells by an Event and by the Node's condition StoreDamaged, which is
// True until all can be read again, and for ten minutes at least.
class StoreMending final : port::Alarm {
 public:
  struct Parts {
    Host machine;
    store::Store& store;
    api::Client& client;
    std::string directory;  // of the store
    std::string node_name;
    Callback<Error> on_unusable;  // The store is damaged or fenced.
  };
  explicit StoreMending(Parts parts);

 private:
  void on_standing();
  void on_row_damaged(const std::string& key);
  void on_alarm(port::Timer&) override;
  bool tell_replaced();  // false: the cluster does not know this server well enough yet
  void report_rebuild();
  void tell(const api::Object& node, std::string_view reason, const std::string& what);
  void set_condition(std::string_view status, std::string_view reason, std::string_view message);
  void write_condition();
  bool can_read(const std::string& key) const;
  std::string data_dir() const;
  void write_member_file();
  void report_unusable(Error error);

  Parts parts_;
  std::string secrets_key_digest_;
  std::string member_text_;             // what member.json holds
  bool replaced_ = false;               // and nobody was told
  bool rebuilt_ = false;                // likewise
  std::set<std::string> damaged_;       // storage keys
  std::unique_ptr<port::Timer> timer_;  // armed while there is something to tell
  api::EventRecorder recorder_;
  port::JobHandle fence_check_;
  std::optional<api::Call> condition_;  // until it is stored
  api::Writer writer_{parts_.client,
                      parts_.machine.clock(),
                      {{seconds(1), minutes(1)}},
                      {this, &StoreMending::write_condition}};
  Handle subscription_;
};

}  // namespace coracle::cluster
