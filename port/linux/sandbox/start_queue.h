// SPDX-License-Identifier: GPL-2.0-or-later
// Limits how many containers of a node start at once. Each start runs the runtime, which takes most
// of a megabyte, so a node's worth of them would fill a small board.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <string>

#include "port/clock.h"

namespace coracle::port_linux {

class StartQueue final : private port::Alarm {
 public:
  static constexpr size_t kConcurrentMax = 6;
  static constexpr Duration kCountedFor = seconds(5);  // A start that hangs must not hold others.

  class Sender {
   public:
    virtual void send(const std::string& record) = 0;

   protected:
    ~Sender() = default;
  };

  // One start, in the order of construction. It ends when this object is destroyed.
  class Turn {
   public:
    Turn(StartQueue& queue, Sender& sender, std::string record);
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;
    ~Turn();

    void begin();  // at once, unless it has begun
    bool has_begun() const { return begun_.has_value(); }

   private:
    friend class StartQueue;

    StartQueue& queue_;
    Sender& sender_;
    std::string record_;  // for the shim, until it is sent
    std::optional<Mono> begun_;
  };

  explicit StartQueue(port::Clock& clock) : clock_(clock) {}

 private:
  void on_alarm(port::Timer&) override { begin_turns(); }
  void begin_turns();

  port::Clock& clock_;
  std::list<Turn*> turns_;
  std::unique_ptr<port::Timer> timer_;  // It exists once a start has had to wait.
};

}  // namespace coracle::port_linux
