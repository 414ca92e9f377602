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
#include "storage/node/local/kept_store.h"

namespace coracle::node {

ImageOptions image_options(port::Disk& disk, const AgentOptions& options) {
  return {.directory = options.data_directory + "/images",
          .firmware_directory = options.firmware_images,
          .import_directory = options.data_directory + "/import",
          .platform = read_platform(disk),
          .registries = options.registries,
          .collection = options.image_collection,
          .eviction = options.eviction,
          .spare = std::make_shared<KeptStore>(disk, options)};
}

Agent::Agent(api::Client& client, const AgentPorts& ports, AgentOptions options)
    : node_(client, ports, std::move(options)) {}

Agent::~Agent() {
  shutdown_.reset();
  pods_.close();  // The actors use members that are destroyed before the table.
}

Result<> Agent::start() {
  ASSERT(!subscription_.is_pending());
  // An agent before may have left jobs.
  ports_.queues.queue(port::QueueName::kPodFiles).drain();
  for (const std::string* directory : {&options_.data_directory, &options_.run_directory})
    TRY(make_private_directory(ports_.disk, *directory + "/pods"));
  // A claim can hold set-user-ID files. A read-only disk keeps the mode of an earlier release.
  if (const std::string storage = options_.storage_directory(); ports_.disk.stat(storage))
    static_cast<void>(make_private_directory(ports_.disk, storage));
  TRY(images_.open().with("open image store"));
  if (node_.node_ip.empty()) {
    const Result<std::vector<port::HostAddress>> addresses = ports_.links.addresses();
    if (addresses && !addresses->empty()) node_.node_ip = addresses->front().address.address.text();
  }
  health_.check_at_start();
  watch_clock();
  subscription_ += node_.client.subscribe({this, &Agent::on_change});
  subscription_ += registration_.subscribe_to_ticks({this, &Agent::on_lease_tick});
  registration_.start({node_.machine, runtime_, images_.store(), evictor_.pressure(), node_events_,
                       node_.node_ip, health_.problem()});
  TRY(adopt_pods(pod_dependencies_));
  if (options_.attachments != nullptr) options_.attachments->start(attachment_events_);
  intake_.take_all();
  volumes_.start();
  if (options_.devices != nullptr)
    options_.devices->start(make_device_host(pods_.all(), node_, registration_));
  intake_.forget_absent_pods();
  gate_.wait_for_quorum();
  remove_orphans(node_, pods_, link_names_);
  storage_.look_at_all();
  kept_.look_at_all();
  images_.start_importing();
  LOG(kInfo, "node: started", kv("name", options_.node_name), kv("pods", pods_.all().size()),
      kv("images", images_.store().all().size()));
  return {};
}

void Agent::confirm() {
  if (node_.is_confirmed) return;
  node_.is_confirmed = true;
  gate_.end_wait_for_quorum();
  intake_.on_state_confirmed();
  volumes_.on_volumes_changed();
  storage_.look_at_all();
  kept_.look_at_all();
  if (options_.devices != nullptr) options_.devices->schedule();
}

void Agent::shut_down(Duration grace, ShutdownListener& listener) {
  if (shutdown_ != nullptr) return;
  LOG(kInfo, "node: stopping all Pods", kv("grace", human_duration(grace)));
  health_.set_shutting_down();
  gate_.close();
  shutdown_ = std::make_unique<Shutdown>(ports_.clock, pods_, grace, listener);
}

void Agent::set_runtime_problem(std::string problem) {
  health_.set_runtime_problem(std::move(problem));
}

void Agent::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  volumes_.on_change(change);
  if (api::is_image_policy(object)) {
    for (const auto& [uid, actor] : pods_.all())
      actor->image_policy_changed();
  }
  if (&object.kind() == &api::kPod) {
    if (change.type == api::ChangeType::kDeleted) return intake_.end_deleted(object);
    intake_.take_changed(change.after);
    if (api::wants_fast_failover(object)) choose_heartbeat();
  } else if (&object.kind() == &api::kConfigMap || &object.kind() == &api::kSecret ||
             &object.kind() == &api::kPersistentVolumeClaim) {
    pods_.on_object_changed(object);
  } else if (&object.kind() == &api::kPersistentVolume) {
    pods_.on_object_changed(object);
    if (change.type != api::ChangeType::kDeleted) storage_.look(change.after);
    kept_.on_volume_changed(change);
  } else if (api::is_attachment_kind(object.kind())) {
    for (const auto& [uid, actor] : pods_.all())
      actor->interfaces().on_definition_changed(object);
  } else if (&object.kind() == &api::kNode && object.name() == options_.node_name) {
    registration_.schedule();
  }
}

void Agent::on_lease_tick() {
  health_.probe();
  if (options_.attachments != nullptr) options_.attachments->check_attached();
  if (!health_.disk_blocks_callers()) {
    if (!health_.has_disk_problem()) images_.tick();
    evictor_.look();
  }
  choose_heartbeat();
  find_ip6();
  watch_clock();
  if (shutdown_ == nullptr) ticks_.notify();
}

void Agent::choose_heartbeat() {
  registration_.use_fast_heartbeat(std::ranges::any_of(pods_.all(), [](const auto& each) {
    const PodActor& actor = *each.second;
    return actor.object() && actor.record().phase < Phase::kEnded &&
           api::wants_fast_failover(*actor.object());
  }));
}

// A board without a battery learns late what time it is: that ends all tokens of before at once.
void Agent::watch_clock() {
  constexpr Duration kJump = minutes(1);
  const Duration lead{ports_.clock.trusted().ns - ports_.clock.now().ns};
  if (std::abs((lead - clock_lead_).ns) < kJump.ns) return;
  clock_lead_ = lead;
  renew_tokens();
}

void Agent::renew_tokens() {
  for (const auto& [uid, actor] : pods_.all())
    actor->renew_tokens();
}

bool Agent::is_renewing_tokens() const {
  return std::ranges::any_of(pods_.all(),
                             [](const auto& pod) { return pod.second->is_renewing_tokens(); });
}

// Routers announce addresses of IPv6 some time after the start, and others later on. What was told
// stays as long as a link has it.
void Agent::find_ip6() {
  constexpr char kComma = ',';
  if (!options_.pod_cidr.six || ip_family(options_.node_ip) == "IPv6") return;
  const Result<std::vector<port::HostAddress>> addresses = ports_.links.addresses();
  if (!addresses) return;
  const std::string four = node_.node_ip.substr(0, node_.node_ip.find(kComma));
  std::string found;
  for (const port::HostAddress& each : *addresses) {
    if (each.link == options_.bridge || !each.address.is_ip6()) continue;
    std::string both = join({four, ",", each.address.address.text()});
    if (both == node_.node_ip) return;
    if (found.empty()) found = std::move(both);
  }
  if (found.empty()) found = four;
  if (found == node_.node_ip) return;
  node_.node_ip = std::move(found);
  pods_.on_node_changed();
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
