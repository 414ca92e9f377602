// SPDX-License-Identifier: GPL-2.0-or-later
// When the agent may start a Pod. After a restart the client's state may be older than what this
// node has already acted on, so nothing starts until a quorum confirms that state. If none does in
// time, only the Pods that the node was running start. Static Pods never wait.
#include <algorithm>
#include <vector>

#include "base/log.h"
#include "base/tooth.h"
#include "node/agent.h"
#include "node/device/devices.h"
#include "node/static_pod/static_manifests.h"

namespace coracle::node {

namespace {

// An agent has tried its servers for 2 s by then; Pods must start within 10 s of the boot.
constexpr Duration kQuorumWait = seconds(6);
constexpr Duration kCatchUpExtension = seconds(3);
constexpr Duration kCatchUpMax = minutes(2);  // a server with a full disk never catches up

bool has_name_of(const PodRecord& record, std::string_view ns, std::string_view name) {
  return record.name == name && record.ns == ns;
}

bool has_live_container(const PodRecord& record) {
  return std::ranges::any_of(record.containers, [](const ContainerState& state) {
    return state.alive() && !state.killed;
  });
}

}  // namespace

void Agent::wait_for_quorum() {
  if (options_.is_confirmed) return;
  running_.sync_soon();  // the previous daemon may have died between a change and its sync
  waiting_since_ = ports_.clock.now();
  offline_at_ = waiting_since_ + kQuorumWait;
  offline_timer_->arm(offline_at_);
}

void Agent::extend_wait_for_quorum() {
  if (!offline_timer_->armed()) return;
  offline_at_ =
      std::clamp(ports_.clock.now() + kCatchUpExtension, offline_at_, waiting_since_ + kCatchUpMax);
  offline_timer_->arm(offline_at_);
}

void Agent::on_alarm(port::Timer&) {
  LOG(kWarn, "node: no quorum; starting only the pods that ran before",
      kv("pods", running_.uids().size()));
  offline_ = true;
  wake_blocked_pods();
}

void Agent::confirm() {
  if (options_.is_confirmed) return;
  options_.is_confirmed = true;
  offline_ = false;
  offline_timer_->disarm();
  const api::State& state = client_.state();
  for (const auto& [uid, actor] : pods_) {
    const PodRecord& record = actor->record();
    const api::ObjectRef pod = state.get(api::kPod, record.ns, record.name);
    if (pod ? pod->uid() != uid : state.lacks(api::kPod, record.ns, record.name)) actor->lose();
    actor->state_confirmed();
  }
  take_all();
  forget_absent_pods();
  if (options_.devices != nullptr) options_.devices->schedule();
}

void Agent::forget_absent_pods() {
  if (!options_.is_confirmed) return;
  const std::vector<std::string> uids(running_.uids().begin(), running_.uids().end());
  for (const std::string& uid : uids) {
    if (find(uid) == nullptr) running_.remove(uid);
  }
}

bool Agent::may_admit(const api::Object& pod) const {
  return options_.is_confirmed || is_static_uid(pod.uid()) ||
         running_.uids().contains(std::string(pod.uid())) || bites(Tooth::kDeletedPodRevived);
}

StartPermit Agent::start_permit(const PodRecord& record) const {
  if (shutdown_ != nullptr) return StartPermit::kWait;
  const bool replaces_live_pod = std::ranges::any_of(pods_, [&](const auto& entry) {
    const PodRecord& other = entry.second->record();
    return &other != &record && has_name_of(other, record.ns, record.name) &&
           has_live_container(other);
  });
  for (const std::string& uid : record.preempted) {
    const PodActor* victim = find(uid);
    if (victim != nullptr && has_live_container(victim->record())) return StartPermit::kWait;
  }
  if (replaces_live_pod && !bites(Tooth::kPodsKeyedByName)) return StartPermit::kWait;
  if (options_.is_confirmed) return StartPermit::kGranted;
  if (is_static_uid(record.uid) || bites(Tooth::kDeletedPodRevived)) return StartPermit::kOffline;
  return offline_ && running_.uids().contains(record.uid) ? StartPermit::kOffline
                                                          : StartPermit::kWait;
}

// A name has one Pod at a time, on whichever node. An unconfirmed state may still be replaying the
// predecessors of a Pod that runs here.
void Agent::end_namesakes(const api::Object& pod) {
  if (!options_.is_confirmed || bites(Tooth::kPodsKeyedByName)) return;
  for (const auto& [uid, actor] : pods_) {
    if (uid != pod.uid() && has_name_of(actor->record(), pod.ns(), pod.name())) actor->lose();
  }
}

void Agent::end_deleted(const api::Object& pod) {
  if (bites(Tooth::kPodsKeyedByName) && client_.state().get(api::kPod, pod.ns(), pod.name()))
    return;
  PodActor* actor = find(pod.uid());
  if (actor != nullptr) actor->lose();
  // A Pod that could not be read is deleted without its UID.
  if (client_.state().lacks(api::kPod, pod.ns(), pod.name())) end_namesakes(pod);
}

void Agent::wake_blocked_pods() {
  for (const auto& [uid, actor] : pods_)
    actor->wake_if_blocked();
}

}  // namespace coracle::node
