// SPDX-License-Identifier: GPL-2.0-or-later
// The life cycle of the daemon as a state machine: inputs in, effects out, and no I/O. The table in
// lifecycle.cc has every transition. It lasts as long as the process, across restarts within it.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"

namespace coracle::daemon {

enum class Phase : uint8_t {
  kIdle,  // before the first run, and between two runs
  kInspecting,
  kFirstStart,  // A new server looks for a cluster that expects it.
  kCheckingCredentials,
  kJoining,
  kRecovering,  // after `coracle restore`, or with --cluster-reset
  kOpeningStore,
  kRejoining,        // to replace a damaged store
  kWaitingForStore,  // A new member has not received the cluster's state yet.
  kQueryingRuntime,
  kStartingServices,
  kServing,
  kProbingDisk,  // A write of the store has failed.
  kDiskFailure,  // Pods go on, and the store is out of use.
  kAddressChange,
  kReconfiguring,  // A leader transfers its leadership first.
  kClosingForRestart,
  kShutdown,  // likewise
  kClosing,
  kStopped,
};

enum class Input : uint8_t {
  kNone,
  kStart,

  // The results of effects.
  kNeedsSearch,
  kNeedsCredentialCheck,
  kNeedsJoin,
  kNeedsRecovery,
  kNeedsStore,
  kStoreDamaged,
  kStoreEmpty,
  kPrepared,
  kRuntimeKnown,
  kStarted,
  kLeadershipReleased,
  kClosed,

  // What happens to a running daemon.
  kStopRequested,
  kAddressChanged,
  kSettingsChanged,  // of the cluster, or this node's Pod range
  kFormerClusterFound,
  kStoreFailed,  // with an error
  kDiskFails,
  kDiskWorks,
  kReadOnlyDiskReported,  // through the other servers, which therefore have a quorum
  kFailed,                // with an error; also the result of an effect
};

enum class Effect : uint8_t {
  kNone,
  kInspect,
  kSearch,
  kCheckCredentials,
  kJoin,
  kRecover,
  kOpenStore,
  kRejoin,
  kAwaitState,
  kQueryRuntime,
  kStartServices,
  kAnnounceReady,
  kReleaseLeadership,
  kClose,
  kEndRun,  // All components are destroyed. Pods go on.
};

class Lifecycle {
 public:
  // An input that means nothing in the present phase changes nothing.
  Effect step(Input input, Error error = {});

  Phase phase() const { return phase_; }
  const Result<>& outcome() const { return outcome_; }  // once it has stopped

 private:
  Effect on_failure(Error error);

  Phase phase_ = Phase::kIdle;
  Result<> outcome_;
  Error store_error_;
  bool has_restarted_for_damage_ = false;
};

std::string_view phase_name(Phase phase);

}  // namespace coracle::daemon
