// SPDX-License-Identifier: GPL-2.0-or-later
// Also the methods of PodActor that wait for devices.
#include "node/device/agent_devices.h"

#include "api/skim.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "node/device/devices.h"
#include "node/pod/pod_actor.h"

namespace coracle::node {
namespace {

constexpr std::string_view kDevicesPending = "ContainerCreating";
constexpr std::string_view kDeviceUnavailable = "DeviceUnavailable";

class AgentDeviceHost final : public DeviceHost {
 public:
  AgentDeviceHost(const PodActors& pods, const PodHost& agent, Registration& registration)
      : pods_(pods),
        agent_(agent),
        registration_(registration) {}

  std::vector<api::ObjectRef> active_pods() const override {
    std::vector<api::ObjectRef> active;
    for (const auto& [uid, actor] : pods_) {
      const PodRecord& record = actor->record();
      if (actor->object() && !record.gone && !record.failed && record.phase < Phase::kStopping)
        active.push_back(actor->object());
    }
    sort(active, [](const api::ObjectRef& a, const api::ObjectRef& b) {
      return api::skim(a->text(), {"metadata", "creationTimestamp"}) <
             api::skim(b->text(), {"metadata", "creationTimestamp"});
    });
    return active;
  }

  // After a power cut a Pod may lack its record, and come back with the servers' state.
  bool has_ended(std::string_view uid) const override {
    const PodRecord* record = find(uid);
    return record == nullptr ? agent_.is_state_confirmed() : record->phase >= Phase::kEnded;
  }

  // From the moment at which it is given its devices.
  bool is_running(std::string_view uid, std::string_view container) const override {
    const auto found = pods_.find(uid);
    if (found == pods_.end()) return false;
    const ContainerState* state = found->second->record().find(container);
    return (state != nullptr && state->alive()) || found->second->is_preparing_start(container);
  }

  std::string name_of(std::string_view uid) const override {
    const PodRecord* record = find(uid);
    return record == nullptr ? std::string(uid) : join({record->ns, "/", record->name});
  }

  void wake_pods() override {
    for (const auto& [uid, actor] : pods_)
      actor->devices_changed();
  }

  void on_capacity_changed() override { registration_.schedule(); }

 private:
  const PodRecord* find(std::string_view uid) const {
    const auto found = pods_.find(uid);
    return found == pods_.end() ? nullptr : &found->second->record();
  }

  const PodActors& pods_;
  const PodHost& agent_;
  Registration& registration_;
};

}  // namespace

std::unique_ptr<DeviceHost> make_device_host(const PodActors& pods,
                                             const PodHost& agent,
                                             Registration& registration) {
  return std::make_unique<AgentDeviceHost>(pods, agent, registration);
}

bool PodActor::has_devices(ContainerState& state,
                           json::Node pod,
                           json::Node container,
                           const std::string& id) {
  if (around_.options.devices == nullptr) return true;
  const DeviceReadiness readiness = around_.options.devices->prepare(pod, container, id);
  if (readiness.state == DeviceReadiness::State::kReady) return true;
  if (readiness.state == DeviceReadiness::State::kUnavailable) {
    if (state.waiting_message != readiness.message)
      warn(kDeviceUnavailable, readiness.message, state.name);
    back_off_start(state, kDeviceUnavailable, readiness.message);
    return false;
  }
  // While a failed call is repeated, the status goes on showing the failure.
  if (state.waiting_reason != kDeviceUnavailable) {
    state.waiting_reason = kDevicesPending;
    state.waiting_message.clear();
  }
  state.not_before = around_.ports.clock.now() + minutes(1);
  return false;
}

void PodActor::devices_changed() {
  for (ContainerState& state : record_.containers) {
    if (state.waiting_reason != kDevicesPending && state.waiting_reason != kDeviceUnavailable)
      continue;
    state.not_before = around_.ports.clock.now();
    schedule();
  }
}

void PodActor::report_to_devices(json::Node pod) {
  if (around_.options.devices != nullptr) around_.options.devices->on_pod_changed(pod);
}

}  // namespace coracle::node
