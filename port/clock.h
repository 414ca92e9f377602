// SPDX-License-Identifier: GPL-2.0-or-later
// Time and turns. One thread runs all of src/: the port calls listeners one after another, never
// from inside a call that src made (no re-entrance). Implemented by port/linux (libuv) and port/sim
// (virtual time).
#pragma once

#include <memory>

#include "base/list.h"
#include "base/time.h"

namespace coracle::port {

class Timer;

class Alarm {
 public:
  virtual void on_alarm(Timer& timer) = 0;

 protected:
  ~Alarm() = default;
};

// One-shot. Destroying it disarms it. Rounded up to whole milliseconds.
class Timer {
 public:
  virtual ~Timer() = default;
  virtual void arm(Mono at) = 0;  // moves an armed timer
  virtual void disarm() = 0;
  virtual bool armed() const = 0;
};

// Called once at the end of the loop turn in which it was asked for, after all inputs of the turn:
// the place for batched work (one log append for all proposals, one pass of the reactors).
// Destroying it cancels the request.
class TurnEnd {
 public:
  void cancel_turn_end() { request_.unlink(); }
  virtual void on_turn_end() = 0;

 protected:
  ~TurnEnd() = default;

 private:
  friend class TurnEnds;
  struct TurnRequest : Link<TurnRequest> {
    TurnEnd* owner = nullptr;
  };
  TurnRequest request_;
};

// The requests that an implementation of Clock has received.
class TurnEnds {
 public:
  bool empty() const { return requests_.empty(); }
  void add(TurnEnd& what) {
    what.request_.owner = &what;
    if (!what.request_.linked()) requests_.push_back(what.request_);
  }
  // One that asks again waits for the next call, so it cannot starve the inputs.
  void run() {
    List<TurnEnd::TurnRequest> due;
    due.splice(requests_);
    while (TurnEnd::TurnRequest* request = due.front()) {
      request->unlink();
      request->owner->on_turn_end();
    }
  }

 private:
  List<TurnEnd::TurnRequest> requests_;
};

// What a daemon knows about the date beyond its machine's clock: cluster/time/cluster_time.h.
class TimeSource {
 public:
  virtual Wall cluster_time() const = 0;
  virtual Wall corrected_wall() const = 0;
  virtual void note_expiry(Wall at) = 0;

 protected:
  ~TimeSource() = default;
};

class Clock {
 public:
  virtual ~Clock() = default;
  virtual Mono now() const = 0;   // cached for the turn
  virtual Wall wall() const = 0;  // as the machine has it, which may be 1970
  // For certificates and tokens: the cluster time. Without a source, the later of wall() and
  // floor().
  Wall trusted() const {
    if (source_ != nullptr) return source_->cluster_time();
    return floor() < wall() ? wall() : floor();
  }
  // For schedules and clean-ups: wall(), unless the other servers' clocks show that it is wrong.
  Wall corrected_wall() const { return source_ != nullptr ? source_->corrected_wall() : wall(); }
  // A credential ends or has ended at `at`, and must stay expired after a power cut.
  void note_expiry(Wall at) {
    if (source_ != nullptr) source_->note_expiry(at);
  }
  void use_source(TimeSource* source) { source_ = source; }
  Wall floor() const { return floor_ + (now() - floor_set_); }  // this time has certainly passed
  void raise_floor(Wall passed) {
    if (passed <= floor()) return;
    floor_ = passed;
    floor_set_ = now();
  }
  virtual std::unique_ptr<Timer> timer(Alarm& alarm) = 0;
  virtual void at_turn_end(TurnEnd& what) = 0;  // asking twice in a turn is asking once

 private:
  TimeSource* source_ = nullptr;
  Wall floor_;
  Mono floor_set_;
};

}  // namespace coracle::port
