// SPDX-License-Identifier: GPL-2.0-or-later
// The node agent: runs the pods that the API binds to this node, in the image of its kubelet. It
// owns what pods share (images, addresses, control groups) and one PodActor a pod, and wakes them
// when something they depend on changes. Destroying it stops nothing: pods go on and the next agent
// adopts them.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/event_recorder.h"
#include "api/pod/pod_logs.h"
#include "api/pod/pod_streams.h"
#include "api/usage.h"
#include "node/disk/disk_monitor.h"
#include "node/eviction/evictor.h"
#include "node/image/node_images.h"
#include "node/logs.h"
#include "node/network/pod_network.h"
#include "node/options.h"
#include "node/pod/pod_actor.h"
#include "node/registration.h"
#include "node/runtime/crun_runtime.h"
#include "node/static_pod/static_manifests.h"
#include "node/surroundings.h"
#include "node/usage.h"
#include "node/volume/local_storage.h"

namespace coracle::node {

class StaticPods;

ImageOptions image_options(port::Disk& disk, const AgentOptions& options);

class Agent final : public api::PodLogs,
                    public api::PodStreams,
                    public api::UsageSource,
                    public NetworkedPods,
                    api::Feed,
                    port::TurnEnd,
                    StepQueue::Member,
                    port::Alarm,
                    RunningPodsListener,
                    PodHost,
                    LogLife,
                    EvictionHost,
                    TickListener,
                    StoppablePods,
                    DiskMonitorListener,
                    ImageHost {
 public:
  Agent(api::Client& client, const AgentPorts& ports, AgentOptions options);
  ~Agent();
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  // If the client shows static Pods: logs and streams are requested for their mirror Pods.
  void use_static_pods(const StaticPods& pods) { static_pods_ = &pods; }
  // Once, when client.state() is complete: pods of the records that it does not know are ended as
  // orphans; if the state is only remembered (options.is_confirmed), when confirm() is called.
  Result<> start();
  void confirm();  // the state is by now what a server says
  // A quorum is in reach and this node is catching up: Pods wait a little longer for confirm().
  void extend_wait_for_quorum();

  // Stops all Pods so that they start again with the next agent, and starts none from now on.
  void shut_down(Duration grace, ShutdownListener& listener);

  void use_tick_listener(TickListener* listener) { tick_listener_ = listener; }
  void set_runtime_problem(std::string problem);  // The Node is NotReady while there is one.
  void renew_tokens();              // every Pod requests its ServiceAccount tokens again now
  bool is_renewing_tokens() const;  // a running Pod still has a token from before that call

  // api::PodLogs
  Result<std::unique_ptr<api::LogStream>> open(const api::Object& pod,
                                               const api::LogOptions& options,
                                               api::LogSink& sink) override;

  // api::PodStreams
  Result<> check(const api::Object& pod, const api::PodCommand& command) const override;
  Result<std::unique_ptr<port::Command>> run(const api::Object& pod,
                                             const api::PodCommand& command,
                                             port::CommandEvents& events) override;
  Result<std::unique_ptr<port::Stream>> connect(const api::Object& pod,
                                                const port::Endpoint& to,
                                                port::StreamEvents& events) override;

  // api::UsageSource: reads the control groups
  api::NodeUsage usage() override;

  // NetworkedPods
  std::vector<NetworkedPod> networked_pods() const override;
  void on_network_status() override { registration_.schedule(); }

  NodeImages& images() { return images_; }

  size_t pods() const { return pods_.size(); }
  const PodActors& actors() const { return pods_; }
  const Surroundings& surroundings() const { return around_; }

 private:
  void on_change(const api::Change& change) override;
  void on_turn_end() override;
  void on_alarm(port::Timer& timer) override;
  void on_removals_durable() override { wake_blocked_pods(); }
  void on_pod_over() override;
  StartPermit start_permit(const PodRecord& record) const override;
  bool is_state_confirmed() const override { return options_.is_confirmed; }
  void on_claims_created() override { storage_.look_at_all(); }
  bool has_disk_problem() const override { return !disk_monitor_.problem().message.empty(); }
  bool disk_blocks_callers() const override { return disk_monitor_.blocks_callers(); }
  void on_data_disk_changed() override;
  void on_lease_tick() override;
  bool free_images() override { return images_.free_all(); }
  void node_is_short(std::string_view resource) override;
  bool may_still_write(const LogInstance& instance) const override;
  std::set<std::string> images_in_use() const override;
  void on_images_changed() override;
  void on_image_warning(std::string_view reason, const std::string& message) override;
  std::vector<StoppablePod*> stoppable_pods() override;
  void find_ip6();
  void watch_clock();
  Result<> adopt_all();
  void adopt_directory(const std::string& uid);
  PodRecord torn_record(const std::string& uid) const;
  void remove_orphans();
  void take_all();
  void take(const api::ObjectRef& pod);
  void take_changed(const api::ObjectRef& pod);
  StepQueue::Cost step() override;
  void tell_pods(const api::Object& object);
  void admit(const api::ObjectRef& pod);
  void wait_for_quorum();
  void forget_absent_pods();
  bool may_admit(const api::Object& pod) const;
  void end_namesakes(const api::Object& pod);
  void end_deleted(const api::Object& pod);
  void wake_blocked_pods();
  void reject_unfit(const api::Object& pod, json::Node root, PodRecord& record);
  bool is_ours(const api::Object& pod) const;
  PodActor* find(std::string_view uid) const;
  Result<PodActor*> running(const api::Object& pod) const;
  api::PodUsage pod_usage(const PodRecord& record, Wall now);

  api::Client& client_;
  AgentPorts ports_;
  AgentOptions options_;
  CrunRuntime crun_{ports_.disk, ports_.sandboxes, options_.runtime_version, options_.runtime};
  NodeImages images_;
  Cgroups cgroups_;
  Addresses addresses_;
  api::EventRecorder events_;
  RunningPods running_;
  StepQueue steps_;
  PodTreeCache pod_trees_{ports_.clock};
  std::unique_ptr<port::JobQueue> link_removals_;
  Surroundings around_;
  NodeEvents node_events_;
  Registration registration_;
  LocalStorage storage_;
  PodActors pods_;
  std::deque<PodName> arrivals_;  // Pods that wait for their admission
  const StaticPods* static_pods_ = nullptr;
  Evictor evictor_;
  DiskMonitor disk_monitor_;
  CpuMeter meter_;
  Duration clock_lead_;  // of the time of day before that of timers
  std::unique_ptr<port::Timer> offline_timer_;
  std::unique_ptr<Shutdown> shutdown_;
  NodeProblem problem_;
  std::string runtime_problem_;
  TickListener* tick_listener_ = nullptr;
  Mono waiting_since_;
  Mono offline_at_;
  bool offline_ = false;  // no quorum confirmed the state in time
  bool started_ = false;
};

}  // namespace coracle::node
