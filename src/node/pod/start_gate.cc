// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/start_gate.h"

#include <algorithm>

#include "base/log.h"
#include "base/tooth.h"
#include "node/api/static_manifests.h"
#include "node/pod/pod_actor.h"

namespace coracle::node {

namespace {

// An agent has tried its servers for 2 s by then; Pods must start within 10 s of the boot.
constexpr Duration kQuorumWait = seconds(6);
constexpr Duration kCatchUpExtension = seconds(3);
constexpr Duration kCatchUpMax = minutes(2);  // a server with a full disk never catches up

bool has_live_container(const PodRecord& record) {
  return std::ranges::any_of(record.containers, [](const ContainerState& state) {
    return state.alive() && !state.killed;
  });
}

}  // namespace

void StartGate::wait_for_quorum() {
  if (node_.is_confirmed) return;
  running_.sync_soon();  // the previous daemon may have died between a change and its sync
  waiting_since_ = clock_.now();
  offline_at_ = waiting_since_ + kQuorumWait;
  offline_timer_->arm(offline_at_);
}

void StartGate::extend_wait_for_quorum() {
  if (!offline_timer_->armed()) return;
  offline_at_ =
      std::clamp(clock_.now() + kCatchUpExtension, offline_at_, waiting_since_ + kCatchUpMax);
  offline_timer_->arm(offline_at_);
}

void StartGate::on_alarm(port::Timer&) {
  LOG(kWarn, "node: no quorum; starting only the pods that ran before",
      kv("pods", running_.uids().size()));
  is_offline_ = true;
  pods_.wake_blocked_pods();
}

bool StartGate::may_admit(const api::Object& pod) const {
  return node_.is_confirmed || is_static_uid(pod.uid()) ||
         running_.uids().contains(std::string(pod.uid())) || bites(Tooth::kDeletedPodRevived);
}

StartPermit StartGate::permit(const PodRecord& record) const {
  if (is_closed_) return StartPermit::kWait;
  const bool replaces_live_pod = std::ranges::any_of(pods_.all(), [&](const auto& entry) {
    const PodRecord& other = entry.second->record();
    return &other != &record && other.name == record.name && other.ns == record.ns &&
           has_live_container(other);
  });
  for (const std::string& uid : record.preempted) {
    const PodActor* victim = pods_.find(uid);
    if (victim != nullptr && has_live_container(victim->record())) return StartPermit::kWait;
  }
  if (replaces_live_pod && !bites(Tooth::kPodsKeyedByName)) return StartPermit::kWait;
  if (node_.is_confirmed) return StartPermit::kGranted;
  if (is_static_uid(record.uid) || bites(Tooth::kDeletedPodRevived)) return StartPermit::kOffline;
  return is_offline_ && running_.uids().contains(record.uid) ? StartPermit::kOffline
                                                             : StartPermit::kWait;
}

}  // namespace coracle::node
