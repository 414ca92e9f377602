// SPDX-License-Identifier: GPL-2.0-or-later
// One watch: initial rows, then the ring, then live. Owned by its WatchResponse; listed in Watches.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apiserver/extension/shown_rows.h"
#include "apiserver/rest/agent_watch.h"
#include "apiserver/rest/watch.h"
#include "apiserver/watch_response.h"

namespace coracle::apiserver {

// A change with what is computed from it at most once, whoever asks: trees for selectors, events by
// format.
class SharedChange {
 public:
  SharedChange(const api::Change& change, Wall now) : change_(change), now_(now) {}

  const api::Change& change() const { return change_; }
  bool matches(const Selection& selection, bool before);
  enum class Event : uint8_t { kAdded, kModified, kDeleted };
  struct Look {
    Format format;
    bool columns;  // of a Table: the first row tells what they are
  };
  std::string_view encoded(Event event, const api::Kind& spoken, bool left_selection, Look look);
  const std::string& view(const AgentWatch& agent, bool before);

 private:
  struct Encoded {
    uint32_t key;
    const api::Kind* spoken;
    std::string text;
  };
  const api::Change& change_;
  const Wall now_;
  std::optional<json::Tree> objects_[2];
  std::optional<json::Tree> labels_[2];
  std::string views_[2];
  std::vector<Encoded> encoded_;
};

struct WatchTerms {
  const api::Kind* kind = nullptr;
  const api::Kind* spoken = nullptr;
  std::string ns;
  bool bookmarks = false;
  Format format;
  Selection selection;
  bool initial_events = false;       // start with what is there as ADDED
  bool mark_end_of_initial = false;  // ... and say when that is over
  uint64_t from = 0;                 // else: changes after this version
  Mono deadline;
  std::unique_ptr<AgentWatch> agent;  // null for any other client
};

class Watcher final : public Stream, port::Alarm {
 public:
  Watcher(Parts& parts, WatchResponse& out, WatchTerms terms);
  ~Watcher() override;

  void start(std::unique_ptr<store::Rows> rows);  // the initial ones, or null
  void on_drained() override;
  void offer(SharedChange& shared);  // live watchers only
  bool is_live() const { return phase_ == Phase::kLive; }
  bool waits() const { return waits_; }  // for a change in its version
  void go_on(const api::Kind& as, const Error* why);
  void end();     // a clean end of the stream; *this is gone
  void expire();  // with 410: the client must list again

 private:
  enum class Phase : uint8_t { kInitial, kCatchingUp, kLive };

  void run();
  bool tell(SharedChange& shared);
  bool send_initial();  // false: wait, or gone
  bool catch_up();
  Result<store::Position> position_after_seen() const;
  void fall_behind();
  bool charge_or_end(class FormattingCharge& charge, std::string_view text);
  bool send_row(const store::Rows::Row& row);
  bool send_view(std::string_view type, std::string_view view, uint64_t version);
  void arm_timer();
  void on_alarm(port::Timer&) override;
  bool send(std::string_view event);  // false: the buffer is full, or it waits for memory
  void send_bookmark(uint64_t version, bool initial_end);
  void send_error(const Error& error);
  bool deliver(SharedChange& shared);

  Parts& parts_;
  Watches& watches_;
  WatchResponse& out_;
  const WatchTerms terms_;
  Phase phase_ = Phase::kInitial;
  std::unique_ptr<ShownRows> rows_;
  store::Position position_;
  uint64_t seen_ = 0;  // every change up to here was sent or did not concern it
  bool columns_sent_ = false;
  bool waits_ = false;
  bool is_deferred_ = false;  // The last change waits for memory, and is to be read again.
  std::unique_ptr<port::Timer> timer_;
  Watches::Watchers::iterator entry_;
};

}  // namespace coracle::apiserver
