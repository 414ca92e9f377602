// SPDX-License-Identifier: GPL-2.0-or-later
// The order in which the Pods of a node are stopped before it is switched off, as in the kubelet's
// graceful node shutdown. All ordinary Pods stop together, then the critical ones. If there are
// critical Pods, the last third of the grace period is kept for them.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "base/time.h"
#include "port/clock.h"

namespace coracle::node {

class StoppablePod {
 public:
  virtual bool is_critical() const = 0;
  virtual void shut_down(Mono deadline) = 0;  // may be repeated; the first deadline stays
  virtual bool has_sandbox() const = 0;
  virtual bool is_unmounting() const { return false; }
  virtual bool is_reporting() const = 0;  // its status is on the way to the API

 protected:
  ~StoppablePod() = default;
};

class StoppablePods {
 public:
  virtual std::vector<StoppablePod*> stoppable_pods() = 0;

 protected:
  ~StoppablePods() = default;
};

class ShutdownListener {
 public:
  virtual void on_shutdown_progress() {}  // every second
  virtual void on_shutdown_finished(size_t pods_stopped) = 0;

 protected:
  ~ShutdownListener() = default;
};

// Finishes a few seconds after the grace period at the latest, even if a Pod is left.
class Shutdown final : port::Alarm {
 public:
  Shutdown(port::Clock& clock, StoppablePods& pods, Duration grace, ShutdownListener& listener);

 private:
  enum class Stage : uint8_t { kOrdinary, kCritical, kReporting };
  void on_alarm(port::Timer& timer) override;
  bool is_stage_finished();
  size_t count_sandboxes();

  port::Clock& clock_;
  StoppablePods& pods_;
  ShutdownListener& listener_;
  const Mono end_;
  const size_t running_;  // at the beginning
  Stage stage_ = Stage::kOrdinary;
  Mono stage_end_;
  Mono progress_due_;
  std::unique_ptr<port::Timer> timer_;
};

}  // namespace coracle::node
