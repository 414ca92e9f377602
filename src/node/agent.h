// SPDX-License-Identifier: GPL-2.0-or-later
// The node agent: runs the pods that the API binds to this node, in the image of its kubelet. It
// starts its parts, and passes the API's changes, the Lease's ticks and requests on to them.
// Destroying it stops nothing: pods go on and the next agent adopts them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/pod/pod_logs.h"
#include "api/pod/pod_streams.h"
#include "api/usage.h"
#include "image/node/node_images.h"
#include "network/api/pod_network.h"
#include "node/attachment_events.h"
#include "node/evictor.h"
#include "node/host/node_context.h"
#include "node/host/options.h"
#include "node/pod/pod_actor.h"
#include "node/pod_access.h"
#include "node/pod_intake.h"
#include "node/pod_views.h"
#include "node/runtime/crun_runtime.h"
#include "node/status/registration.h"
#include "node/usage_reader.h"

namespace coracle::node {

ImageOptions image_options(port::Disk& disk, const AgentOptions& options);

class Agent final : public api::PodLogs, public api::PodStreams, public api::UsageSource {
 public:
  Agent(api::Client& client, const AgentPorts& ports, AgentOptions options);
  ~Agent();
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  // If the client shows static Pods: logs and streams are requested for their mirror Pods.
  void use_static_pods(const StaticPods& pods) { access_.use_static_pods(pods); }
  // Once, when client.state() is complete: pods of the records that it does not know are ended as
  // orphans; if the state is only remembered (options.is_confirmed), when confirm() is called.
  Result<> start();
  void confirm();  // the state is by now what a server says
  // A quorum is in reach and this node is catching up: Pods wait a little longer for confirm().
  void extend_wait_for_quorum() { gate_.extend_wait_for_quorum(); }

  // Stops all Pods so that they start again with the next agent, and starts none from now on.
  void shut_down(Duration grace, ShutdownListener& listener);
  // Asks the cluster not to take the daemon's absence for a failure. False: that is not needed.
  bool announce_daemon_stop() { return !shutdown_ && registration_.announce_daemon_stop(); }

  // At each tick of the Lease, except during a shutdown.
  Handle subscribe_to_ticks(Callback<> on_tick) { return ticks_.add(std::move(on_tick)); }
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
  api::NodeUsage usage() override { return usage_.read(); }

  const NodeVolumes& volumes() const { return volumes_; }
  NodeVolumes& volumes() { return volumes_; }
  KeptData& kept_data() { return kept_; }
  const NodeHealth& health() const { return health_; }
  const PodTable& pod_table() const { return pods_; }
  NodeImages& images() { return images_; }
  NetworkedPods& networked_pods() { return network_view_; }
  size_t pods() const { return actors().size(); }
  const PodActors& actors() const { return pods_.all(); }
  const NodeContext& context() const { return node_; }
  NodeContext& context() { return node_; }

 private:
  void on_change(const api::Change& change);
  void on_lease_tick();
  void choose_heartbeat();
  void find_ip6();
  void watch_clock();

  // Each member knows only those before it.
  NodeContext node_;
  const AgentPorts& ports_ = node_.ports;
  const AgentOptions& options_ = node_.options;
  Registration registration_{node_.client, ports_.clock, ports_.disk, ports_.links, options_};
  PodTable pods_{node_.client, ports_.clock, options_.node_name};
  StepQueue steps_{ports_.clock};
  BootPacer boot_pacer_{steps_, node_.machine.cpus};
  PodTreeCache pod_trees_{ports_.clock};
  RunningPods running_{ports_.clock,
                       ports_.disk,
                       ports_.queues,
                       node_.data_directory,
                       {&pods_, &PodTable::wake_blocked_pods}};
  StartGate gate_{node_, pods_, running_};
  NodeHealth health_{ports_, options_, pods_, registration_};
  CrunRuntime crun_{ports_.disk, ports_.sandboxes, options_.runtime_version, options_.runtime};
  Runtime& runtime_ = options_.cri != nullptr ? *options_.cri : crun_;
  PodImageView image_users_{pods_.all(), registration_, node_.client, node_.events,
                            options_.node_name};
  NodeImages images_{{ports_.clock, ports_.disk, ports_.random, ports_.queues},
                     image_options(ports_.disk, options_),
                     image_users_};
  Addresses addresses_{options_.pod_cidr};
  PodLinkNames link_names_{options_.bridge, options_.has_connman_link_names};
  PodVolumeView volume_users_{pods_};
  NodeVolumes volumes_{node_, volume_users_};
  KeptData kept_{node_};
  LocalStorage storage_{node_, volumes_, kept_};
  // The kernel waits for RCU in each removal.
  const std::unique_ptr<port::JobQueue> link_removals_ =
      ports_.queues.create("pod-links", port::Priority::kNormal);
  const PodDependencies pod_dependencies_{
      .context = {node_, health_, pods_, steps_, pod_trees_},
      .sandbox = {runtime_, addresses_, link_names_, *link_removals_},
      .gate = gate_,
      .boot_pacer = boot_pacer_,
      .running = running_,
      .images = images_,
      .volumes = volumes_,
      .storage = storage_};
  AttachmentEvents attachment_events_{node_, pods_};
  NodeEvents node_events_{node_.events, node_.options.node_name};
  Evictor evictor_{node_, health_, pods_, images_, kept_, node_events_};
  PodIntake intake_{pod_dependencies_, evictor_};
  PodAccess access_{node_, pods_};
  UsageReader usage_{node_, pods_};
  PodNetworkView network_view_{pods_.all(), registration_};
  std::unique_ptr<Shutdown> shutdown_;
  Subscribers<> ticks_;
  Duration clock_lead_;  // of the time of day before that of timers
  Handle subscription_;
};

}  // namespace coracle::node
