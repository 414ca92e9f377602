// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/agent_devices.h"

#include "api/skim.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "node/device/devices.h"
#include "node/pod/pod_actor.h"

namespace coracle::node {
namespace {

class AgentDeviceHost final : public DeviceHost {
 public:
  AgentDeviceHost(const PodActors& pods, const NodeContext& node, Registration& registration)
      : pods_(pods),
        node_(node),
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
    return record == nullptr ? node_.is_confirmed : record->phase >= Phase::kEnded;
  }

  // From the moment at which it is given its devices.
  bool is_running(std::string_view uid, std::string_view container) const override {
    const auto found = pods_.find(uid);
    if (found == pods_.end()) return false;
    const ContainerState* state = found->second->record().find(container);
    return (state != nullptr && state->alive()) || found->second->starter().is_preparing(container);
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
  const NodeContext& node_;
  Registration& registration_;
};

}  // namespace

std::unique_ptr<DeviceHost> make_device_host(const PodActors& pods,
                                             const NodeContext& node,
                                             Registration& registration) {
  return std::make_unique<AgentDeviceHost>(pods, node, registration);
}

}  // namespace coracle::node
