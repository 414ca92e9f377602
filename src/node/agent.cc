// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/agent.h"

#include <algorithm>

#include "api/network/attachments.h"
#include "api/pod/failover.h"
#include "api/pod/image_policy.h"
#include "base/bytes.h"
#include "base/log.h"
#include "node/adoption.h"
#include "node/agent_devices.h"
#include "node/device/devices.h"
#include "node/disk/private_directory.h"

namespace coracle::node {

Agent::Agent(api::Client& client, const AgentPorts& ports, AgentOptions options)
    : node_(client, ports, std::move(options)) {}

Agent::~Agent() {
  if (started_) node_.client.unsubscribe(*this);
}

Result<> Agent::start() {
  ASSERT(!started_);
  // An agent before may have left jobs.
  node_.ports.queues.queue(port::QueueName::kPodFiles).drain();
  for (const std::string* directory : {&node_.options.data_directory, &node_.options.run_directory})
    TRY(make_private_directory(node_.ports.disk, *directory + "/pods"));
  // A claim can hold set-user-ID files. A read-only disk keeps the mode of an earlier release.
  if (const std::string storage = node_.options.storage_directory(); node_.ports.disk.stat(storage))
    static_cast<void>(make_private_directory(node_.ports.disk, storage));
  TRY(node_.images.open().with("open image store"));
  if (node_.node_ip.empty()) {
    const Result<std::vector<port::HostAddress>> addresses = node_.ports.links.addresses();
    if (addresses && !addresses->empty()) node_.node_ip = addresses->front().address.address.text();
  }
  node_.health.check_at_start();
  watch_clock();
  node_.client.subscribe(*this);
  started_ = true;
  TickListener& ticks = *this;
  node_.registration.start({node_.machine, node_.runtime, node_.images.store(), evictor_.pressure(),
                            node_events_, ticks, node_.node_ip, node_.health.problem()});
  TRY(adopt_pods(node_));
  if (node_.options.attachments != nullptr) node_.options.attachments->start(attachment_events_);
  intake_.take_all();
  node_.volumes.start();
  if (node_.options.devices != nullptr)
    node_.options.devices->start(
        make_device_host(node_.pods.all(), node_.gate, node_.registration));
  intake_.forget_absent_pods();
  node_.gate.wait_for_quorum();
  remove_orphans(node_);
  node_.storage.look_at_all();
  node_.kept.look_at_all();
  node_.images.start_importing();
  LOG(kInfo, "node: started", kv("name", node_.options.node_name),
      kv("pods", node_.pods.all().size()), kv("images", node_.images.store().all().size()));
  return {};
}

void Agent::confirm() {
  if (node_.gate.is_confirmed()) return;
  node_.gate.confirm();
  intake_.on_state_confirmed();
  node_.volumes.on_volumes_changed();
  node_.storage.look_at_all();
  node_.kept.look_at_all();
  if (node_.options.devices != nullptr) node_.options.devices->schedule();
}

void Agent::shut_down(Duration grace, ShutdownListener& listener) {
  if (shutdown_ != nullptr) return;
  LOG(kInfo, "node: stopping all Pods", kv("grace", human_duration(grace)));
  node_.health.set_shutting_down();
  node_.gate.close();
  shutdown_ = std::make_unique<Shutdown>(node_.ports.clock, node_.pods, grace, listener);
}

void Agent::set_runtime_problem(std::string problem) {
  node_.health.set_runtime_problem(std::move(problem));
}

void Agent::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  node_.volumes.on_change(change);
  if (api::is_image_policy(object)) {
    for (const auto& [uid, actor] : node_.pods.all())
      actor->image_policy_changed();
  }
  if (&object.kind() == &api::kPod) {
    if (change.type == api::ChangeType::kDeleted) return intake_.end_deleted(object);
    intake_.take_changed(change.after);
    if (api::wants_fast_failover(object)) choose_heartbeat();
  } else if (&object.kind() == &api::kConfigMap || &object.kind() == &api::kSecret ||
             &object.kind() == &api::kPersistentVolumeClaim) {
    node_.pods.on_object_changed(object);
  } else if (&object.kind() == &api::kPersistentVolume) {
    node_.pods.on_object_changed(object);
    if (change.type != api::ChangeType::kDeleted) node_.storage.look(change.after);
    node_.kept.on_volume_changed(change);
  } else if (api::is_attachment_kind(object.kind())) {
    for (const auto& [uid, actor] : node_.pods.all())
      actor->interfaces().on_definition_changed(object);
  } else if (&object.kind() == &api::kNode && object.name() == node_.options.node_name) {
    node_.registration.schedule();
  }
}

void Agent::on_lease_tick() {
  node_.health.probe();
  if (node_.options.attachments != nullptr) node_.options.attachments->check_attached();
  if (!node_.health.disk_blocks_callers()) {
    if (!node_.health.has_disk_problem()) node_.images.tick();
    evictor_.look();
  }
  choose_heartbeat();
  find_ip6();
  watch_clock();
  if (tick_listener_ != nullptr && shutdown_ == nullptr) tick_listener_->on_lease_tick();
}

void Agent::choose_heartbeat() {
  node_.registration.use_fast_heartbeat(std::ranges::any_of(node_.pods.all(), [](const auto& each) {
    const PodActor& actor = *each.second;
    return actor.object() && actor.record().phase < Phase::kEnded &&
           api::wants_fast_failover(*actor.object());
  }));
}

// A board without a battery learns late what time it is: that ends all tokens of before at once.
void Agent::watch_clock() {
  constexpr Duration kJump = minutes(1);
  const Duration lead{node_.ports.clock.trusted().ns - node_.ports.clock.now().ns};
  if (std::abs((lead - clock_lead_).ns) < kJump.ns) return;
  clock_lead_ = lead;
  renew_tokens();
}

void Agent::renew_tokens() {
  for (const auto& [uid, actor] : node_.pods.all())
    actor->renew_tokens();
}

bool Agent::is_renewing_tokens() const {
  return std::ranges::any_of(node_.pods.all(),
                             [](const auto& pod) { return pod.second->is_renewing_tokens(); });
}

// Routers announce addresses of IPv6 some time after the start, and others later on. What was told
// stays as long as a link has it.
void Agent::find_ip6() {
  constexpr char kComma = ',';
  if (!node_.options.pod_cidr.six || ip_family(node_.options.node_ip) == "IPv6") return;
  const Result<std::vector<port::HostAddress>> addresses = node_.ports.links.addresses();
  if (!addresses) return;
  const std::string four = node_.node_ip.substr(0, node_.node_ip.find(kComma));
  std::string found;
  for (const port::HostAddress& each : *addresses) {
    if (each.link == node_.options.bridge || !each.address.is_ip6()) continue;
    std::string both = join({four, ",", each.address.address.text()});
    if (both == node_.node_ip) return;
    if (found.empty()) found = std::move(both);
  }
  if (found.empty()) found = four;
  if (found == node_.node_ip) return;
  node_.node_ip = std::move(found);
  node_.pods.on_node_changed();
}

// --- Logs and streams

Result<std::unique_ptr<api::LogStream>> Agent::open(const api::Object& pod,
                                                    const api::LogOptions& options,
                                                    api::LogSink& sink) {
  return access_.open_log(pod, options, sink);
}

Result<> Agent::check(const api::Object& pod, const api::PodCommand& command) const {
  PodActor* actor = TRY(access_.actor_of(pod));
  return actor->sandbox().check_running(command.container);
}

Result<std::unique_ptr<port::Command>> Agent::run(const api::Object& pod,
                                                  const api::PodCommand& command,
                                                  port::CommandEvents& events) {
  PodActor* actor = TRY(access_.actor_of(pod));
  return command.words.empty() ? actor->sandbox().attach(command, events)
                               : actor->sandbox().exec(command, events);
}

Result<std::unique_ptr<port::Stream>> Agent::connect(const api::Object& pod,
                                                     const port::Endpoint& to,
                                                     port::StreamEvents& events) {
  PodActor* actor = TRY(access_.actor_of(pod));
  return actor->sandbox().connect(to, events);
}

}  // namespace coracle::node
