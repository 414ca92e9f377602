// SPDX-License-Identifier: GPL-2.0-or-later
// One agent's watch on a ViewTable. Its WatchResponse owns it, and ViewWatches decides when it
// runs.
#pragma once

#include <memory>
#include <string_view>

#include "apiserver/rest/watcher.h"
#include "apiserver/views/view_watches.h"

namespace coracle::apiserver {

class ViewWatcher final : public Stream, port::Alarm {
 public:
  // Whether a table has all that such a watch asks for.
  static bool can_serve(const WatchTerms& terms);

  ViewWatcher(Parts& parts, WatchResponse& out, ViewWatches& watches, WatchTerms terms);
  ~ViewWatcher() override { watches_.remove(*this); }

  // Sends until the agent has everything or the buffer is full, and returns the bytes. This object
  // may be gone afterwards.
  size_t serve(const ViewTable& table);
  void on_own_node_changed();
  void end();  // *this is gone

  const api::Kind& kind() const { return kind_; }
  std::string_view node() const { return agent_->node(); }
  bool is_listing() const { return is_listing_; }
  bool is_blocked() const { return is_blocked_; }  // until on_drained()

  // Its place in the queues of ViewWatches.
  uint64_t ticket = 0;
  bool is_queued = false;

 private:
  void on_drained() override;
  void on_alarm(port::Timer&) override { end(); }
  bool needs(uint64_t version, const ViewTable::Entry& entry);
  bool fill(const ViewTable& table, std::string& out);
  void append_own_node(const api::Object& own, std::string& out);
  size_t fail_with(const Error& error);

  store::Store& store_;
  WatchResponse& out_;
  ViewWatches& watches_;
  const api::Kind& kind_;
  const std::unique_ptr<AgentWatch> agent_;
  const std::unique_ptr<port::Timer> deadline_;
  uint64_t cursor_ = 0;      // The entries up to this version were handled.
  uint64_t listed_at_ = 0;   // the store's version when the first entry of the list was handled
  api::ObjectRef own_node_;  // Its whole Node, if that is still to be sent.
  bool has_own_node_changed_;
  bool is_listing_;
  bool is_blocked_ = false;
};

}  // namespace coracle::apiserver
