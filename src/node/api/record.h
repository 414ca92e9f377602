// SPDX-License-Identifier: GPL-2.0-or-later
// What the agent knows of one pod beside its API object: the phase of its own work and the state of
// every container. Written to <data>/pods/<uid>/record.json after each change (record_writer.h), so
// that a new daemon goes on where the old one stopped. It is not synced: after a power cut the
// sandbox is gone too, and a torn record counts as none.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/backoff.h"
#include "base/ip.h"
#include "base/result.h"
#include "base/time.h"
#include "json/tree.h"

namespace coracle::node {

inline constexpr Backoff kContainerBackoff{seconds(10), minutes(5)};

enum class Phase : uint8_t {
  kNew,        // no sandbox: volumes and addresses are being made ready
  kSettingUp,  // the sandbox was asked for
  kRunning,    // the sandbox stands; containers come and go by the pod's rules
  kStopping,   // containers are being ended, none starts any more
  kEnded,      // no sandbox, nothing runs; the status is final
  kRemoved,    // deleted from the API or forgotten by it; the directory is being removed
};
std::string_view phase_name(Phase phase);
bool may_move(Phase from, Phase to);

enum class RunState : uint8_t { kWaiting, kStarting, kRunning, kTerminated };
std::string_view run_state_name(RunState state);

// Of a container whose end nobody saw, as upstream tells of it.
inline constexpr int kUnknownExit = 137;
inline constexpr std::string_view kUnknownReason = "ContainerStatusUnknown";
inline constexpr std::string_view kUnknownMessage =
    "The container could not be located when the pod was terminated";

// Of a Pod that is never restarted and was running at a shutdown, as upstream reports it.
inline constexpr std::string_view kShutdownReason = "Terminated";
inline constexpr std::string_view kShutdownMessage =
    "Pod was terminated in response to imminent node shutdown.";

// Of a Pod that had to make room for a critical one.
inline constexpr std::string_view kPreemptedReason = "Preempting";

struct Termination {
  int exit_code = 0;
  int signal = 0;
  int64_t attempt = 0;
  std::string reason;
  std::string message;
  Wall started;
  Wall finished;
  std::string runtime_id = {};  // as in ContainerState
  friend bool operator==(const Termination&, const Termination&) = default;
};

struct ContainerState {
  std::string name;
  RunState run = RunState::kWaiting;
  int64_t attempt = 0;  // status.restartCount
  std::string waiting_reason;
  std::string waiting_message;
  std::string image;        // as in the spec when it was started
  std::string image_id;     // config digest
  std::string image_ref;    // "<repository>@<digest>" of a pulled image, for status.imageID
  std::string stop_signal;  // of the image, e.g. "SIGQUIT"
  std::string resources;    // in force, as JSON; empty: as in the spec
  std::string runtime_id;   // "containerd://<id>" with a CRI runtime; otherwise empty
  std::string user;         // status.user.linux, as JSON; empty: not known
  std::string layer;        // in a crash loop: the name of its KeptLayer
  bool recursive_read_only = false;  // its mounts that ask for that have it
  Wall started;
  int64_t pid = 0;
  std::optional<Termination> ended;      // of this attempt
  std::optional<Termination> before;     // of the attempt before: status.lastState
  Backoff back_off = kContainerBackoff;  // to wait after the next exit; 0 for the first one
  bool start_probed = false;             // passed its startup probe, or has none
  bool again = false;                    // was stopped for a restart, whatever its exit code
  bool interrupted = false;              // by a shutdown or reboot: its next start adds no back-off

  // --- Not kept over a restart of the daemon.
  bool ready = false;
  std::optional<Mono> running_since;
  Mono not_before;        // of the next start
  Mono show_back_off_at;  // ErrImagePull becomes ImagePullBackOff then; 0: never
  Backoff image_back_off = kContainerBackoff;
  bool pulling = false;
  std::string kill_reason;  // not empty: it is to be stopped (liveness, changed image)
  std::optional<int64_t> kill_grace_s;
  std::optional<Mono> stopped_at;    // when it was told to stop
  std::optional<Mono> hook_until;    // preStop is under way
  bool signal_due = false;           // preStop is over
  std::optional<Mono> signalled_at;  // after preStop
  bool killed = false;
  std::optional<std::string> pod_resources;  // those of the Pod that are in force for it

  friend bool operator==(const ContainerState&, const ContainerState&) = default;
  bool alive() const { return run == RunState::kStarting || run == RunState::kRunning; }
  std::string id() const { return name + "-" + std::to_string(attempt); }
  std::string directory() const { return layer.empty() ? id() : layer; }  // of its bundle
};

// A change of cpu or memory that is not through: a condition of the pod.
struct ResizeState {
  std::string_view type;  // PodResizePending, PodResizeInProgress; empty: there is none
  std::string_view reason;
  std::string message;
};

// All of a PodRecord but its containers.
struct PodState {
  std::string uid;
  std::string ns;
  std::string name;
  Phase phase = Phase::kNew;
  std::optional<Ip> ip;
  std::optional<Ip> ip6;  // beside an IPv4 `ip`, if the sandbox was made with one
  Wall started;
  std::string since;    // the same by the timer's clock, behind the boot that it counts from
  bool failed = false;  // by the agent's decision: status.reason and message
  std::string reason;
  std::string message;
  std::string resources;      // spec.resources in force, as JSON; empty: as in the spec
  bool restarts_all = false;  // a restart rule asks for it, and some container may still run
  bool is_rejected = false;   // by the node's admission

  // --- Not kept.
  std::vector<std::string> preempted;  // UIDs of the Pods that must end before this one starts
  ResizeState resize;
  std::optional<Ip> last_ip;  // what its status shows when `ip` is another's again
  bool gone = false;          // no longer in the API
  bool torn = false;          // made up for one that a power cut has spoiled
  bool foreign = false;       // was over before this agent saw it: its status is left alone
  bool final_stored = false;  // the API has the final status
  Mono started_mono;          // `started` on the timer's clock
  Mono stopping_since;        // of kStopping
  Mono retry_at;              // of kNew after a failure
  Backoff retry_backoff{milliseconds(500), seconds(122)};  // as upstream's for volumes
  std::optional<Mono> shutdown_by;  // the node is shutting down: its containers must end by then

  // As status.podIPs, "10.42.0.5" or "10.42.0.5,fd42::5"; empty: it has none yet.
  std::string ips() const;
};

struct PodRecord : PodState {
  std::vector<ContainerState> containers;  // parallel to containers_of(pod)

  ContainerState* find(std::string_view container);
  const ContainerState* find(std::string_view container) const;
};

// A record for a pod that was never seen.
PodRecord new_record(json::Node pod, Wall now);
// Keeps states by name; containers that the spec no longer has are dropped, new ones wait.
void align(PodRecord& record, json::Node pod);

// After a shutdown or a reboot, which is no failure of any container.
void forget_back_off(PodRecord& record);

std::string record_text(const PodRecord& record);
// The same from parts, for a caller that keeps the texts of containers that have not changed.
std::string container_text(const ContainerState& state);
std::string record_text(const PodState& record, std::span<const std::string> containers);
Result<PodRecord> parse_record(std::string_view text);

// The same 64 hex digits for the same attempt, in every life of the daemon.
std::string container_id(const PodRecord& record, const ContainerState& state, int64_t attempt);

// Keeps the start and the end of a message that is too long for a status or an Event.
std::string shorten_message(std::string_view message);

}  // namespace coracle::node
