// SPDX-License-Identifier: GPL-2.0-or-later
// One Pod on this node, from the first sight of its object to the removal of its directory. Inputs
// only note what has happened. Soon afterwards step() asks decide() what to do, has the parts do
// it, saves the record and updates the status.
//
// The actor owns the Pod's phase. Each part owns one subject, and knows only the parts that are
// declared before it.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/api/decide.h"
#include "node/api/shutdown.h"
#include "node/pod/container_lifecycle.h"
#include "node/pod/container_starter.h"
#include "node/pod/container_tracker.h"
#include "node/pod/pod_context.h"
#include "node/pod/pod_dependencies.h"
#include "node/pod/pod_interfaces.h"
#include "node/pod/pod_probes.h"
#include "node/pod/pod_reporter.h"
#include "node/pod/pod_sandbox.h"
#include "node/pod/pod_storage.h"
#include "node/pod/pod_volumes.h"
#include "node/pod/resize.h"
#include "node/pod/run_tracker.h"

namespace coracle::node {

class PodActor final : public StoppablePod, StepQueue::Member, SandboxListener {
 public:
  PodActor(const PodDependencies& dependencies, PodRecord record);

  void see(api::ObjectRef pod);     // its newest form
  void lose();                      // it is no longer in the API
  void spare() { spared_ = true; }  // It may or may not be in the API, and goes on as it is.
  void state_confirmed();
  void wake_if_blocked();  // what kept it from starting or stopping may be over
  void adopt();            // the sandbox of an earlier daemon, if the record speaks of one
  void object_changed(const api::Kind& kind, std::string_view name);  // one that it may refer to
  void image_policy_changed() { starter_.retry_images(); }
  void images_changed() { starter_.on_images_changed(); }
  void devices_changed() { starter_.on_devices_changed(); }
  void node_changed() { context_.schedule(); }  // it has another address, or its disk another state
  void volumes_changed();                       // those that drivers mount
  void remount();  // Stops it at once, remounts its volumes, and starts it again.
  void restart_sandbox(std::string_view cause);  // within its grace period
  void set_probes_paused(bool is_paused) { probes_.set_paused(is_paused); }  // while it is frozen
  void renew_tokens();
  bool is_renewing_tokens() const;
  enum class Logs : uint8_t { kKeep, kRemove };
  void evict(const std::string& message, Logs logs);  // ends it as Failed, at once
  void preempt();                                     // ends it as Failed, within its grace period
  void remove_logs();                                 // of one that has ended
  void flush_record();                                // before the daemon exits

  const PodRecord& record() const { return record_; }
  const api::ObjectRef& object() const { return context_.object; }
  const std::vector<std::unique_ptr<Probe>>& probes() const { return probes_.all(); }
  const ContainerStarter& starter() const { return starter_; }
  PodSandbox& sandbox() { return sandbox_; }
  PodInterfaces& interfaces() { return interfaces_; }
  bool removed() const;
  bool uses_volumes() const;
  bool is_discarded() const { return is_discarded_; }  // Its object outlives it.

  // --- StoppablePod
  bool is_critical() const override;
  void shut_down(Mono deadline) override;
  bool has_sandbox() const override { return sandbox_.exists() && !is_spared(); }
  bool is_unmounting() const override {
    return !is_spared() && (volumes_.mounts().is_releasing() || interfaces_.is_detaching());
  }
  bool is_reporting() const override { return reporter_.is_writing(); }

 private:
  void recall_start();
  bool is_spared() const { return spared_ && !record_.gone; }

  // --- The step
  StepQueue::Cost step() override;  // runs the next five in this order
  void take_inputs(json::Node pod);
  void advance_sandbox(json::Node pod);
  void act(json::Node pod);
  void release_unused();
  void save_and_report(json::Node pod);
  bool may_write() const { return !context_.health.disk_blocks_callers(); }
  void discard_if_rejected(json::Node pod);
  void replace_former_address();
  void decide_and_act(json::Node pod);
  bool is_held_back(const Action& action) const;
  bool perform(const Action& action, json::Node pod);
  bool perform_start(const Action& action, json::Node pod);
  bool may_start();
  bool has_boot_turn();
  bool has_sandbox_turn();
  bool is_in_transit() const;
  bool is_starting() const;
  Mono status_not_before() const;
  bool holds_final_status();

  // --- Phases
  void move(Phase to);
  bool prepare_sandbox(json::Node pod);
  void create_sandbox(json::Node pod);
  void connect_sandbox(json::Node pod);
  void await_interfaces();
  void finish_set_up(const Result<>& outcome);
  void fail_creation(std::string_view cause);
  void resume(json::Node pod);
  void release_volumes();
  void clean_up();
  void on_sandbox_ready() override;
  void on_container(const ContainerStatus& status) override;
  void on_sandbox_lost(const SandboxLoss& loss) override;

  const PodDependencies& dependencies_;
  PodContext context_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  PodSandbox sandbox_{context_, dependencies_.sandbox, *this};
  PodInterfaces interfaces_{context_};
  PodStorage storage_{context_};
  PodVolumes volumes_{context_, dependencies_.volumes, dependencies_.storage};
  PodResizer resizer_{context_};
  RunTracker runs_{context_, dependencies_.running};
  PodProbes probes_{context_, sandbox_};
  ContainerStarter starter_{context_, dependencies_.images, sandbox_, storage_, resizer_, volumes_};
  ContainerLifecycle lifecycle_{context_, sandbox_, probes_};
  ContainerTracker containers_{context_, sandbox_, lifecycle_, storage_, runs_};
  PodReporter reporter_{context_, interfaces_};
  std::optional<BootPacer::Turn> boot_turn_;  // from a reboot until its first container
  Mono starting_since_;
  Mono ended_at_;
  bool needs_clean_up_ = false;
  bool spared_ = false;
  bool is_discarded_ = false;
  bool changes_address_ = false;  // that is why record_.shutdown_by is set
  bool remounts_ = false;         // likewise
  bool blocked_ = false;          // the last step was not allowed to start or to stop it
};

}  // namespace coracle::node
