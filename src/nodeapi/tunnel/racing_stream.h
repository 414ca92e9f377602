// SPDX-License-Identifier: GPL-2.0-or-later
// A connection that tries several paths to one target and keeps the first that connects, as in
// RFC 8305.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "port/clock.h"
#include "port/net.h"

namespace coracle::nodeapi {

// kubectl must have its error within 5 s, including its own start.
inline constexpr Duration kDialTimeout = seconds(4);

class PathDialer {
 public:
  virtual ~PathDialer() = default;
  virtual Result<std::unique_ptr<port::Stream>> dial(size_t path, port::StreamEvents& events) = 0;
  // Returns the text for the listener. `why` is empty if no path gave a reason of interest.
  virtual std::string on_failed(std::string_view why, bool timed_out) = 0;
  virtual bool is_of_interest(size_t path, std::string_view why) const = 0;
};

struct RacePlan {
  struct Path {
    Duration delay;
    bool is_last_resort = false;  // its delay also holds when all other paths have failed
    bool repeats = false;         // it is tried again after a failure
    bool is_tunnel = false;
  };
  std::vector<Path> paths;
  port::Endpoint peer;
  // The timeout lasts until the target has sent something, since the kernel accepts connections for
  // a process that hangs. A tunnel is exempt: the process itself accepts, and pings detect a hang.
  bool awaits_bytes = false;
};

class RacingStream final : public port::Stream, port::Alarm {
 public:
  RacingStream(port::Clock& clock,
               std::unique_ptr<PathDialer> dialer,
               const RacePlan& plan,
               port::StreamEvents& events);
  ~RacingStream() override;

  void listen_to(port::StreamEvents& events) override { events_ = &events; }
  void send(std::string bytes) override;
  size_t queued() const override { return winner_ == nullptr ? early_.size() : winner_->queued(); }
  void pause_reading(bool paused) override;
  void finish() override;
  port::Endpoint peer() const override { return peer_; }

 private:
  class Attempt;
  void advance();
  void start_due();
  void win(Attempt& attempt);
  void lose(Attempt& attempt, std::string_view why);
  void give_up();
  void on_alarm(port::Timer& timer) override;

  port::Clock& clock_;
  const std::unique_ptr<PathDialer> dialer_;
  const port::Endpoint peer_;
  const bool awaits_bytes_;
  const Mono deadline_;
  port::StreamEvents* events_;
  std::unique_ptr<port::Timer> timer_;
  std::vector<std::unique_ptr<Attempt>> attempts_;
  port::Stream* winner_ = nullptr;
  std::string early_;
  std::string reason_;
  bool paused_ = false;
  bool has_given_up_ = false;
};

}  // namespace coracle::nodeapi
