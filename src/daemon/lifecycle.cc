// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/lifecycle.h"

#include <initializer_list>
#include <iterator>
#include <utility>

namespace coracle::daemon {

namespace {

using enum Phase;

struct PhaseRow {
  Phase phase;
  std::string_view name;
  Effect on_entry;
};

constexpr PhaseRow kPhases[] = {
    {kIdle, "Idle", Effect::kEndRun},
    {kInspecting, "Inspecting", Effect::kInspect},
    {kFirstStart, "FirstStart", Effect::kSearch},
    {kCheckingCredentials, "CheckingCredentials", Effect::kCheckCredentials},
    {kJoining, "Joining", Effect::kJoin},
    {kRecovering, "Recovering", Effect::kRecover},
    {kOpeningStore, "OpeningStore", Effect::kOpenStore},
    {kRejoining, "Rejoining", Effect::kRejoin},
    {kWaitingForStore, "WaitingForStore", Effect::kAwaitState},
    {kQueryingRuntime, "QueryingRuntime", Effect::kQueryRuntime},
    {kStartingServices, "StartingServices", Effect::kStartServices},
    {kServing, "Serving", Effect::kAnnounceReady},
    {kProbingDisk, "ProbingDisk", Effect::kNone},
    {kDiskFailure, "DiskFailure", Effect::kNone},
    {kAddressChange, "AddressChange", Effect::kClose},
    {kReconfiguring, "Reconfiguring", Effect::kReleaseLeadership},
    {kClosingForRestart, "ClosingForRestart", Effect::kClose},
    {kShutdown, "Shutdown", Effect::kReleaseLeadership},
    {kClosing, "Closing", Effect::kClose},
    {kStopped, "Stopped", Effect::kEndRun},
};
static_assert(std::size(kPhases) == static_cast<size_t>(kStopped) + 1);

const PhaseRow& row_of(Phase phase) {
  const PhaseRow& row = kPhases[static_cast<size_t>(phase)];
  ASSERT(row.phase == phase);
  return row;
}

class PhaseSet {
 public:
  constexpr PhaseSet(std::initializer_list<Phase> phases) {
    for (const Phase phase : phases)
      bits_ |= bit(phase);
  }
  constexpr bool contains(Phase phase) const { return (bits_ & bit(phase)) != 0; }

 private:
  static constexpr uint32_t bit(Phase phase) { return uint32_t{1} << static_cast<uint32_t>(phase); }
  uint32_t bits_ = 0;
};

constexpr PhaseSet kBeforeStore = {kInspecting, kFirstStart, kCheckingCredentials, kJoining};
constexpr PhaseSet kStoreStartUp = {kRecovering, kOpeningStore, kRejoining, kWaitingForStore};
constexpr PhaseSet kRunning = {kServing, kProbingDisk, kDiskFailure};

struct Transition {
  PhaseSet from;
  Input input;
  Phase to;
};

constexpr Transition kTransitions[] = {
    // Start-up. An agent has no store, and skips those phases.
    {{kIdle}, Input::kStart, kInspecting},
    {{kInspecting}, Input::kNeedsSearch, kFirstStart},
    {{kInspecting, kFirstStart}, Input::kNeedsCredentialCheck, kCheckingCredentials},
    {{kInspecting, kFirstStart, kCheckingCredentials}, Input::kNeedsJoin, kJoining},
    {kBeforeStore, Input::kNeedsRecovery, kRecovering},
    {kBeforeStore, Input::kNeedsStore, kOpeningStore},
    {{kRecovering, kRejoining}, Input::kNeedsStore, kOpeningStore},
    {{kOpeningStore}, Input::kStoreDamaged, kRejoining},
    {{kOpeningStore}, Input::kStoreEmpty, kWaitingForStore},
    {{kOpeningStore, kWaitingForStore}, Input::kPrepared, kQueryingRuntime},
    {kBeforeStore, Input::kPrepared, kQueryingRuntime},
    {{kQueryingRuntime}, Input::kRuntimeKnown, kStartingServices},
    {{kStartingServices}, Input::kStarted, kServing},

    // A failed store is never written again, not even to close it.
    {{kServing}, Input::kStoreFailed, kProbingDisk},
    {{kServing, kProbingDisk}, Input::kDiskFails, kDiskFailure},
    {{kDiskFailure}, Input::kDiskWorks, kIdle},
    {{kDiskFailure}, Input::kReadOnlyDiskReported, kIdle},

    // Restarts within the process. A server that has lost its address reaches no successor.
    {kRunning, Input::kAddressChanged, kAddressChange},
    {{kReconfiguring}, Input::kAddressChanged, kAddressChange},
    {kRunning, Input::kSettingsChanged, kReconfiguring},
    {{kReconfiguring}, Input::kLeadershipReleased, kClosingForRestart},
    {{kAddressChange, kClosingForRestart}, Input::kClosed, kIdle},
    {kRunning, Input::kFormerClusterFound, kIdle},

    // Shutdown. A second request does not wait for the transfer of leadership.
    {kRunning, Input::kStopRequested, kShutdown},
    {{kShutdown}, Input::kLeadershipReleased, kClosing},
    {{kShutdown, kReconfiguring}, Input::kStopRequested, kClosing},
    {{kClosing}, Input::kClosed, kStopped},
    {kBeforeStore, Input::kStopRequested, kStopped},
    {kStoreStartUp, Input::kStopRequested, kStopped},
    {{kIdle, kQueryingRuntime, kStartingServices, kAddressChange, kClosingForRestart},
     Input::kStopRequested,
     kStopped},
};

}  // namespace

Effect Lifecycle::step(Input input, Error error) {
  if (input == Input::kFailed) return on_failure(std::move(error));
  // The disk takes other writes, so only a new process can find out what the store has lost.
  if (phase_ == kProbingDisk && input == Input::kDiskWorks) return on_failure(store_error_);
  for (const Transition& transition : kTransitions) {
    if (transition.input != input || !transition.from.contains(phase_)) continue;
    if (input == Input::kStoreFailed) store_error_ = std::move(error);
    phase_ = transition.to;
    return row_of(phase_).on_entry;
  }
  return Effect::kNone;
}

// A store that is damaged, or older than the leader knows it, is rebuilt by the next run. That is
// tried once; the supervisor spaces out further attempts.
Effect Lifecycle::on_failure(Error error) {
  if (phase_ == kIdle || phase_ == kStopped) return Effect::kNone;
  const bool restarts = error.code == Code::kCorrupt &&
                        (kRunning.contains(phase_) || phase_ == kReconfiguring) &&
                        !std::exchange(has_restarted_for_damage_, true);
  if (!restarts) outcome_ = std::move(error);
  phase_ = restarts ? kIdle : kStopped;
  return Effect::kEndRun;
}

std::string_view phase_name(Phase phase) {
  return row_of(phase).name;
}

}  // namespace coracle::daemon
