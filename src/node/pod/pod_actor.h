// SPDX-License-Identifier: GPL-2.0-or-later
// One pod on this node, from the first sight of its object to the last trace of its directory.
// Inputs (object, sandbox, probes, answers, time) only note what happened; soon afterwards
// step() asks decide() what to do, does it, saves the record and brings the API's status up to
// date. Jobs do all work on the data disk. A sandbox or a container starts only after the job that
// records it.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/pod/pod_streams.h"
#include "node/eviction/footprint.h"
#include "node/pod/decide.h"
#include "node/pod/pod_images.h"
#include "node/pod/pod_jobs.h"
#include "node/pod/record.h"
#include "node/pod/record_writer.h"
#include "node/pod/setup_jobs.h"
#include "node/pod/spec.h"
#include "node/probe/hook.h"
#include "node/probe/probe.h"
#include "node/shutdown.h"
#include "node/surroundings.h"
#include "node/volume/tokens.h"
#include "node/volume/volume_owner.h"
#include "port/clock.h"
#include "port/sandbox.h"

namespace coracle::node {

class PodActor final : public StoppablePod,
                       port::SandboxEvents,
                       port::Alarm,
                       StepQueue::Member,
                       SetupListener,
                       api::Caller,
                       ProbeListener,
                       TokenListener,
                       HookListener,
                       OwnerListener,
                       FootprintListener,
                       PodImagesListener,
                       CommandRunner {
 public:
  PodActor(Surroundings& around, PodRecord record);
  ~PodActor();
  PodActor(const PodActor&) = delete;
  PodActor& operator=(const PodActor&) = delete;

  void see(api::ObjectRef pod);  // its newest form
  void lose();                   // it is no longer in the API
  void spare();                  // nobody can say whether it is in the API: it goes on as it is
  void state_confirmed();
  void wake_if_blocked();  // what kept it from starting or stopping may be over
  void adopt();            // the sandbox of an earlier daemon, if the record speaks of one
  void object_changed(const api::Kind& kind,
                      std::string_view name);  // a ConfigMap or Secret of its namespace
  void images_changed();
  void devices_changed();
  void node_changed() { schedule(); }  // it has another address, or its disk another state
  void clock_jumped();                 // it asks for its tokens again
  bool is_renewing_tokens() const {
    return record_.phase == Phase::kRunning && pod_ && tokens_.is_renewing();
  }
  enum class Logs : uint8_t { kKeep, kRemove };
  void evict(const std::string& message, Logs logs);  // ends it as Failed, at once
  void preempt();                                     // ends it as Failed, within its grace period
  void remove_logs();                                 // of one that has ended
  void flush_record();                                // before the daemon exits
  const PodRecord& record() const { return record_; }
  const api::ObjectRef& object() const { return pod_; }
  const std::vector<std::unique_ptr<Probe>>& probes() const { return probes_; }
  bool is_preparing_start(std::string_view container) const;
  port::PodLink link() const;  // the record must have an address
  bool removed() const {
    return record_.phase == Phase::kRemoved && sandbox_ == nullptr && !ending_ &&
           !needs_clean_up_ && !jobs_.is_pending() && !link_removal_.is_pending();
  }
  void add_images_in_use(std::set<std::string>& ids) const;

  // --- StoppablePod
  bool is_critical() const override;
  void shut_down(Mono deadline) override;
  bool has_sandbox() const override { return sandbox_ != nullptr && !spared_; }
  bool is_reporting() const override { return status_pending_; }

  // --- Streams (pod_streams.cc)
  bool runs(std::string_view container) const;
  Result<std::unique_ptr<port::Command>> run(const api::PodCommand& command,
                                             port::CommandEvents& events);
  Result<std::unique_ptr<port::Command>> attach(const api::PodCommand& command,
                                                port::CommandEvents& events);
  Result<std::unique_ptr<port::Stream>> connect(const port::Endpoint& to,
                                                port::StreamEvents& events);

 private:
  // --- Inputs
  void on_ready() override;
  void on_container(const port::ContainerRecord& record) override;
  void on_lost(std::string_view why) override;
  void on_volume_failed() override { has_volume_failed_ = true; }
  void on_alarm(port::Timer& timer) override;
  void on_volumes_prepared(PreparedVolumes volumes) override;
  void on_start_prepared(PreparedStart start) override;
  void on_answer(uint64_t token, Result<api::ObjectRef> answer) override;
  void on_probe(size_t container, ProbeType type, bool healthy) override;
  void on_probe_failure(size_t container, ProbeType type, std::string_view why) override;
  void on_probe_warning(size_t container, ProbeType type, std::string_view why) override;
  void on_tokens(bool ok, std::string_view why) override;
  void on_hook(size_t container, HookType type, bool ok, std::string_view why) override;
  void on_owned(const std::string& volume, const Result<>& outcome) override;
  void on_footprints(const Footprints& footprints) override;
  void on_pull_ended() override { schedule(); }
  void on_image_event(Severity severity,
                      std::string_view reason,
                      const std::string& message,
                      std::string_view container) override;
  Result<std::unique_ptr<port::Command>> run_in(size_t container,
                                                const std::vector<std::string>& words,
                                                port::CommandEvents& events) override;

  void recall_start();

  // --- The turn
  void schedule() { around_.steps.add(*this); }
  StepQueue::Cost step() override;
  void take_sandbox_events(json::Node pod);
  void replace_former_address(json::Node pod);
  void decide_and_act(json::Node pod);
  bool is_held_back(const Action& action) const;
  bool perform(const Action& action, json::Node pod);
  bool may_start();
  void track_running(json::Node pod);
  bool waits_for_sync();
  void save();
  void sync_unreported_run(json::Node pod);
  void wake(Mono at);
  void set_timer();

  // --- Actions (pod_actions.cc)
  bool create_sandbox(json::Node pod);
  void ask_for_sandbox(json::Node pod, PreparedVolumes volumes);
  void launch_sandbox();
  void fail_sandbox(std::string_view reason, const std::string& message);
  bool try_sandbox(json::Node pod);
  bool start_container(size_t index, json::Node pod);
  bool prepare_start(size_t index, json::Node pod);
  void finish_start(size_t index, json::Node pod, PreparedStart prepared);
  void send_start(size_t index, const port::ContainerStart& order);
  SetupRequest setup_request(json::Node pod);
  void retire_container(ContainerState& state, const std::string& next_directory);
  void refuse_image(ContainerState& state, const EnsuredImages& failure);
  void back_off_start(ContainerState& state, std::string_view reason, const std::string& message);
  void refuse_start(ContainerState& state, std::string_view reason, const std::string& message);
  void stop_container(size_t index, json::Node pod);
  void send_stop_signal(size_t index);
  void end_due_hooks(json::Node pod);
  void start_hook(size_t index, HookType type, json::Node container, Duration limit);
  AttemptPlace attempt_place(size_t container);
  void end_sandbox();
  void delete_object();
  void move(Phase to);
  void clean_up();
  template <class Next>
  void remove_link(Next next);

  // --- Volumes, before there is a sandbox (pod_volumes.cc)
  void prepare_volumes_later(json::Node pod);
  bool are_ready(const PreparedVolumes& volumes, json::Node pod);
  void remove_log_files();
  bool ensure_room(json::Node pod);
  void free_storage();

  // --- Devices (device/agent_devices.cc)
  bool has_devices(ContainerState& state,
                   json::Node pod,
                   json::Node container,
                   const std::string& id);
  void report_to_devices(json::Node pod);

  // --- Containers (pod_containers.cc)
  void container_ready(size_t index, json::Node pod);
  void container_running(size_t index, const port::ContainerRecord& now);
  void container_over(size_t index, const port::ContainerRecord& now);
  void remove_bundle(const std::string& name);
  void remove_layer(const ContainerState& state);
  void lose_container(size_t index);
  void lose_containers();
  void read_termination_message(const ContainerSpec& spec,
                                const ContainerState& state,
                                bool failed);
  void forget_when_saved(const std::string& id);
  void start_probes(size_t index, json::Node pod);
  void start_probe(size_t index, json::Node container, ProbeType type);
  void stop_probes(size_t index);
  void confirm_adopted();
  void take_readiness(json::Node status);
  void stand(json::Node pod);

  // --- Resources (resize.cc)
  void resize(json::Node pod);
  bool is_resized(json::Node pod);
  void resize_container(ContainerState& state, const ContainerSpec& container, json::Node pod);
  std::shared_ptr<const PodTree> pod_tree() const { return around_.pod_trees.get(pod_); }
  json::Node with_resources_in_force(json::Node pod, json::Tree& tree);

  // --- Status and volumes (pod_actor.cc)
  void write_status(json::Node pod);
  bool is_starting() const;
  Mono status_not_before() const;
  void refresh_volumes(json::Node pod);
  Place place() const;
  void event(std::string_view reason, const std::string& message, std::string_view container = {});
  void warn(std::string_view reason, const std::string& message, std::string_view container = {});
  std::string field_path(std::string_view container) const;

  Surroundings& around_;
  PodRecord record_;
  api::ObjectRef pod_;
  std::unique_ptr<port::Sandbox> sandbox_;
  std::unique_ptr<port::Timer> timer_;
  std::optional<Mono> wake_at_;
  std::vector<std::unique_ptr<Probe>> probes_;
  std::vector<std::unique_ptr<Probe>>
      dead_probes_;  // freed at the end of the turn: one of them may be calling
  std::vector<std::unique_ptr<Hook>> hooks_;
  std::vector<std::unique_ptr<Hook>> dead_hooks_;  // as dead_probes_
  Tokens tokens_;
  PodImages images_;
  VolumeOwner owner_;
  port::JobHandle counts_;  // of its volumes with a quota
  PodJobs jobs_{around_.ports.queues, around_.disk};
  port::JobHandle link_removal_;
  bool is_preparing_ = false;                        // A job prepares its volumes or a container.
  std::optional<PreparedVolumes> prepared_volumes_;  // for the next step only
  std::optional<PreparedStart> prepared_start_;      // likewise
  std::string preparing_container_;                  // while a job prepares its start
  std::optional<port::SandboxOptions> unlaunched_;   // recorded, and not created yet
  bool is_launch_recorded_ = false;
  bool is_sandbox_ready_ = false;  // and not connected yet
  bool needs_clean_up_ = false;
  bool has_stale_cgroup_ = false;                   // of a sandbox that is over
  std::vector<std::string> unsent_starts_;          // IDs of containers that wait for their record
  size_t unread_messages_ = 0;                      // termination messages
  Mono messages_due_;                               // The status waits no longer for them.
  StepQueue::Cost cost_ = StepQueue::Cost::kLight;  // of the running step
  Logs logs_at_end_ = Logs::kKeep;
  bool has_room_ = false;  // in them, at the last one
  RecordWriter writer_{around_, jobs_, record_};
  bool ending_ = false;        // the sandbox was told to end
  bool sandbox_over_ = false;  // on_lost came; the handle is freed at the end of the turn
  bool adopting_ = false;
  bool spared_ = false;
  bool changes_address_ = false;     // that is why record_.shutdown_by is set
  int64_t resized_generation_ = 0;   // of the spec whose resources are all in force
  bool blocked_ = false;             // the last step was not allowed to start or to stop it
  std::optional<Mono> stop_latest_;  // even if its removal from RunningPods is not durable by then
  std::vector<std::string>
      unconfirmed_;  // ids that the record calls alive and the shim has not named yet
  std::optional<Mono> confirm_by_;
  std::optional<Mono> report_by_;  // of a Pod that is never restarted: else its record is synced
  bool volumes_dirty_ = false;
  Mono volumes_not_before_;   // after a failure
  std::string volumes_lack_;  // as last told
  bool has_volume_failed_ = false;
  bool status_pending_ = false;
  bool delete_pending_ = false;
  bool delete_done_ = false;  // finalizers may keep the object all the same
  Mono starting_since_;
  std::optional<std::pair<size_t, Mono>>
      replaced_;  // the container that last ended for a new image, and when
  Mono status_paused_until_;
  Mono call_not_before_;  // after a refused call
  Backoff call_backoff_{milliseconds(100), seconds(30)};
  std::string sent_patch_;  // the last one
  std::string done_patch_;  // the last one that was taken, and the version it made
  uint64_t done_version_ = 0;
};

}  // namespace coracle::node
