// SPDX-License-Identifier: GPL-2.0-or-later
// The node agent: runs the pods that the API binds to this node, in the image of its kubelet. It
// starts its parts, and passes the API's changes, the Lease's ticks and requests on to them.
// Destroying it stops nothing: pods go on and the next agent adopts them.
#pragma once

#include <cstdint>
#include <map>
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
#include "node/host/options.h"
#include "node/pod/pod_actor.h"
#include "node/pod_access.h"
#include "node/pod_intake.h"
#include "node/status/registration.h"
#include "node/surroundings.h"
#include "node/usage_reader.h"

namespace coracle::node {

class Agent final : public api::PodLogs,
                    public api::PodStreams,
                    public api::UsageSource,
                    api::Feed,
                    TickListener {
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
  void extend_wait_for_quorum() { node_.gate.extend_wait_for_quorum(); }

  // Stops all Pods so that they start again with the next agent, and starts none from now on.
  void shut_down(Duration grace, ShutdownListener& listener);
  // Asks the cluster not to take the daemon's absence for a failure. False: that is not needed.
  bool announce_daemon_stop() { return !shutdown_ && node_.registration.announce_daemon_stop(); }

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
  api::NodeUsage usage() override { return usage_.read(); }

  NodeVolumes& volumes() { return node_.volumes; }
  NodeImages& images() { return node_.images; }
  NetworkedPods& networked_pods() { return network_view_; }
  size_t pods() const { return actors().size(); }
  const PodActors& actors() const { return node_.pods.all(); }
  const Surroundings& surroundings() const { return node_; }
  Surroundings& surroundings() { return node_; }

 private:
  void on_change(const api::Change& change) override;
  void on_lease_tick() override;
  void choose_heartbeat();
  void find_ip6();
  void watch_clock();

  Surroundings node_;
  AttachmentEvents attachment_events_{node_};
  NodeEvents node_events_{node_.events, node_.options.node_name};
  Evictor evictor_{node_, node_events_};
  PodIntake intake_{node_, evictor_};
  PodAccess access_{node_};
  UsageReader usage_{node_};
  PodNetworkView network_view_{node_.pods.all(), node_.registration};
  std::unique_ptr<Shutdown> shutdown_;
  TickListener* tick_listener_ = nullptr;
  Duration clock_lead_;  // of the time of day before that of timers
  bool started_ = false;
};

}  // namespace coracle::node
