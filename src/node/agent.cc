// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/agent.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "api/pod/pod_phase.h"
#include "api/quarantine/quarantine.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/log.h"
#include "node/admission.h"
#include "node/device/agent_devices.h"
#include "node/device/devices.h"
#include "node/log_buffers.h"
#include "node/machine.h"
#include "node/pod/status.h"
#include "node/private_directory.h"
#include "node/runtime/container_paths.h"
#include "node/static_pod/static_pods.h"
#include "node/volume/claims.h"

namespace coracle::node {

ImageOptions image_options(port::Disk& disk, const AgentOptions& options) {
  return {.directory = options.data_directory + "/images",
          .firmware_directory = options.firmware_images,
          .import_directory = options.data_directory + "/import",
          .platform = read_platform(disk),
          .registries = options.registries,
          .collection = options.image_collection,
          .eviction = options.eviction};
}

Agent::Agent(api::Client& client, const AgentPorts& ports, AgentOptions options)
    : client_(client),
      ports_(ports),
      options_(std::move(options)),
      images_({ports.clock, ports.disk, ports.random, ports.queues},
              image_options(ports.disk, options_),
              *this),
      cgroups_(ports.disk, options_.cgroup_mount, options_.cgroup_parent),
      addresses_(options_.pod_cidr),
      events_(client, ports_.clock, ports_.random, {"kubelet", options_.node_name}),
      running_(ports.clock, ports.disk, ports.queues, options_.data_directory, *this),
      steps_(ports.clock),
      link_removals_(ports.queues.create("pod-links", port::Priority::kNormal)),
      around_{{ports.disk, options_.data_directory, options_.run_directory,
               options_.log_link_directory, options_.cri != nullptr},
              client,
              ports,
              options_,
              read_machine(ports.disk),
              options_.node_ip,
              options_.cri != nullptr ? *options_.cri : crun_,
              images_,
              cgroups_,
              addresses_,
              events_,
              running_,
              *this,
              steps_,
              pod_trees_,
              *link_removals_},
      node_events_(events_, options_.node_name),
      registration_(client, ports_.clock, ports_.disk, ports_.links, options_),
      storage_(client,
               {ports_.clock, ports_.disk, ports_.volume_queue()},
               events_,
               options_.node_name,
               options_.data_directory),
      evictor_(around_, pods_, *this),
      disk_monitor_(ports.clock, ports.disk, ports.queues, options_.data_directory, *this),
      offline_timer_(ports.clock.timer(*this)) {}

Agent::~Agent() {
  for (const auto& [uid, actor] : pods_)
    actor->flush_record();
  if (started_) client_.unsubscribe(*this);
  ports_.clock.cancel_turn_end(*this);
}

Result<> Agent::start() {
  ports_.queues.queue(port::QueueName::kPodFiles).drain();  // An agent before may have left jobs.
  for (const std::string* directory : {&options_.data_directory, &options_.run_directory})
    TRY(make_private_directory(ports_.disk, *directory + "/pods"));
  // A claim can hold set-user-ID files. A read-only disk keeps the mode of an earlier release.
  if (const std::string storage = options_.storage_directory(); ports_.disk.stat(storage))
    static_cast<void>(make_private_directory(ports_.disk, storage));
  TRY(images_.open().with("open image store"));
  if (around_.node_ip.empty()) {
    const Result<std::vector<port::HostAddress>> addresses = ports_.links.addresses();
    if (addresses && !addresses->empty())
      around_.node_ip = addresses->front().address.address.text();
  }
  if (options_.monitor_data_disk) disk_monitor_.check_at_start();
  watch_clock();
  client_.subscribe(*this);
  started_ = true;
  TickListener& ticks = *this;
  registration_.start({around_.machine, around_.runtime, images_.store(), evictor_.pressure(),
                       node_events_, ticks, around_.node_ip, problem_});
  TRY(adopt_all());
  take_all();
  if (options_.devices != nullptr)
    options_.devices->start(make_device_host(pods_, around_.host, registration_));
  forget_absent_pods();
  wait_for_quorum();
  remove_orphans();
  storage_.look_at_all();
  images_.start_importing();
  LOG(kInfo, "node: started", kv("name", options_.node_name), kv("pods", pods_.size()),
      kv("images", images_.store().all().size()));
  return {};
}

void Agent::shut_down(Duration grace, ShutdownListener& listener) {
  if (shutdown_ != nullptr) return;
  LOG(kInfo, "node: stopping all Pods", kv("grace", human_duration(grace)));
  problem_ = {"KubeletNotReady", "node is shutting down"};
  registration_.schedule();
  StoppablePods& pods = *this;
  shutdown_ = std::make_unique<Shutdown>(ports_.clock, pods, grace, listener);
}

std::vector<StoppablePod*> Agent::stoppable_pods() {
  std::vector<StoppablePod*> all;
  for (const auto& [uid, actor] : pods_)
    all.push_back(actor.get());
  return all;
}

void Agent::set_runtime_problem(std::string problem) {
  runtime_problem_ = std::move(problem);
  on_data_disk_changed();
}

void Agent::on_data_disk_changed() {
  if (shutdown_ == nullptr) problem_ = disk_monitor_.problem();
  if (problem_.message.empty() && !runtime_problem_.empty())
    problem_ = {"ContainerRuntimeFailed", runtime_problem_};
  registration_.schedule();
  for (const auto& [uid, actor] : pods_)
    actor->node_changed();
}

void Agent::on_lease_tick() {
  if (options_.monitor_data_disk) disk_monitor_.probe();
  if (!disk_blocks_callers()) {
    if (!has_disk_problem()) images_.tick();
    evictor_.look();
  }
  find_ip6();
  watch_clock();
  if (tick_listener_ != nullptr && shutdown_ == nullptr) tick_listener_->on_lease_tick();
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
  for (const auto& [uid, actor] : pods_)
    actor->renew_tokens();
}

bool Agent::is_renewing_tokens() const {
  return std::ranges::any_of(pods_,
                             [](const auto& pod) { return pod.second->is_renewing_tokens(); });
}

// Routers announce addresses of IPv6 some time after the start, and others later on. What was told
// stays as long as a link has it.
void Agent::find_ip6() {
  constexpr char kComma = ',';
  if (!options_.pod_cidr.six || options_.node_ip.find(kComma) != std::string::npos) return;
  const Result<std::vector<port::HostAddress>> addresses = ports_.links.addresses();
  if (!addresses) return;
  const std::string four = around_.node_ip.substr(0, around_.node_ip.find(kComma));
  std::string found;
  for (const port::HostAddress& each : *addresses) {
    if (each.link == options_.bridge || !each.address.is_ip6()) continue;
    std::string both = join({four, ",", each.address.address.text()});
    if (both == around_.node_ip) return;
    if (found.empty()) found = std::move(both);
  }
  if (found.empty()) found = four;
  if (found == around_.node_ip) return;
  around_.node_ip = std::move(found);
  for (const auto& [uid, actor] : pods_)
    actor->node_changed();
}

std::vector<NetworkedPod> Agent::networked_pods() const {
  std::vector<NetworkedPod> all;
  for (const auto& [uid, actor] : pods_) {
    const PodRecord& record = actor->record();
    const bool is_running = record.phase == Phase::kRunning || record.phase == Phase::kStopping;
    if (record.ip && (is_running || record.phase == Phase::kSettingUp))
      all.push_back({record.ns, actor->object(), actor->sandbox().link(), is_running});
  }
  return all;
}

// --- Changes

bool Agent::is_ours(const api::Object& pod) const {
  return api::node_of(pod) == options_.node_name;
}

PodActor* Agent::find(std::string_view uid) const {
  const auto at = pods_.find(uid);
  return at == pods_.end() ? nullptr : at->second.get();
}

Result<PodActor*> Agent::running(const api::Object& pod) const {
  PodActor* actor = find(pod.uid());
  if (actor == nullptr && static_pods_ != nullptr) actor = find(static_pods_->uid_behind(pod));
  if (actor != nullptr) return actor;
  return fail(Code::kNotFound,
              join({"pod \"", pod.name(), "\" not found on node \"", options_.node_name, "\""}));
}

void Agent::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (&object.kind() == &api::kPod) {
    if (change.type != api::ChangeType::kDeleted) return take_changed(change.after);
    end_deleted(object);
  } else if (&object.kind() == &api::kConfigMap || &object.kind() == &api::kSecret ||
             &object.kind() == &api::kPersistentVolumeClaim) {
    tell_pods(object);
  } else if (&object.kind() == &api::kPersistentVolume) {
    tell_pods(object);
    if (change.type != api::ChangeType::kDeleted) storage_.look(change.after);
  } else if (&object.kind() == &api::kNode && object.name() == options_.node_name) {
    registration_.schedule();
  }
}

void Agent::tell_pods(const api::Object& object) {
  for (const auto& [uid, actor] : pods_) {
    if (object.ns().empty() || actor->record().ns == object.ns())
      actor->object_changed(object.kind(), object.name());
  }
}

// New ones find the place that the others leave.
void Agent::take_all() {
  for (const bool known : {true, false}) {
    api::for_each(client_.state(), api::kPod, {}, [&](const api::ObjectRef& pod) {
      if ((find(pod->uid()) != nullptr) == known) take(pod);
    });
  }
}

void Agent::take(const api::ObjectRef& pod) {
  PodActor* actor = find(pod->uid());
  if (actor != nullptr && actor->object() && actor->object()->version() == pod->version()) return;
  if (actor == nullptr) end_namesakes(*pod);
  if (actor == nullptr && !is_ours(*pod)) return;
  const api::ObjectWork work("kubelet", *pod);
  if (work.is_quarantined()) return;
  if (actor != nullptr) return actor->see(pod);
  if (may_admit(*pod)) admit(pod);
}

// Admitting a Pod looks at all others, so many new ones are admitted in slices.
void Agent::take_changed(const api::ObjectRef& pod) {
  if (find(pod->uid()) != nullptr || !is_ours(*pod)) return take(pod);
  end_namesakes(*pod);
  PodName name(pod->ns(), pod->name());
  if (std::ranges::count(arrivals_, name) == 0) arrivals_.push_back(std::move(name));
  steps_.add(*this);
}

StepQueue::Cost Agent::step() {
  const PodName name = std::move(arrivals_.front());
  arrivals_.pop_front();
  if (!arrivals_.empty()) steps_.add(*this);
  if (const api::ObjectRef pod = client_.state().get(api::kPod, name.first, name.second)) take(pod);
  return StepQueue::Cost::kHeavy;
}

void Agent::admit(const api::ObjectRef& pod) {
  json::Tree tree;
  const json::Node node = pod->parse(tree);
  const bool is_over = api::has_ended(node);
  if (is_over && !pod->deleting()) return;  // ended in the life of an agent whose directory is gone
  storage_.remember_used_claims(node, ports_.queues.queue(port::QueueName::kPodFiles));
  PodRecord record = new_record(node, ports_.clock.wall());
  if (const auto started = parse_rfc3339(node["status"]["startTime"].string()))
    record.started = *started;
  if (is_over) {
    record.phase = Phase::kEnded;
    record.foreign = true;
  } else if (!node["status"]["startTime"]) {  // none is turned away later
    reject_unfit(*pod, node, record);
  }
  auto actor = std::make_unique<PodActor>(around_, std::move(record));
  actor->see(pod);
  pods_.emplace(std::string(pod->uid()), std::move(actor));
}

namespace {

// As the scheduler counts: what is over or gone for the API has given its place away.
bool uses_node(const PodActor& pod) {
  const PodRecord& record = pod.record();
  if (!pod.object() || record.gone || record.phase >= Phase::kEnded ||
      record.reason == kPreemptedReason)
    return false;
  const std::string_view phase = api::skim(pod.object()->text(), {"status", "phase"});
  return phase != "Succeeded" && phase != "Failed";
}

}  // namespace

void Agent::reject_unfit(const api::Object& pod, json::Node root, PodRecord& record) {
  Refusal refused = options_.has_foreign_server ? unsupported_fields(pod) : Refusal();
  if (refused.message.empty()) refused = {"Evicted", evictor_.refusal(root)};
  if (refused.message.empty()) {
    Neighbours neighbours{{}, options_.pods_max};
    for (const auto& [uid, actor] : pods_) {
      if (uses_node(*actor)) neighbours.pods.push_back(actor->object());
    }
    const api::ObjectRef node = client_.state().get(api::kNode, {}, options_.node_name);
    json::Tree tree;
    refused = refusal(pod, node ? node->parse(tree) : json::Node(), neighbours);
  }
  for (const std::string& uid : refused.victims)
    find(uid)->preempt();
  record.preempted = std::move(refused.victims);
  if (refused.message.empty()) return;
  record.failed = true;
  record.reason = refused.reason;
  record.message = join({"Pod was rejected: ", refused.message});
  events_.warning(pod, record.reason, refused.message);
}

void Agent::on_pod_over() {
  ports_.clock.at_turn_end(*this);
}

// A 404 can arrive before the watch shows the deletion. The actor stays until then, so that a late
// event does not admit its Pod again.
void Agent::on_turn_end() {
  std::erase_if(pods_, [this](const auto& entry) {
    if (!entry.second->removed()) return false;
    const PodRecord& record = entry.second->record();
    const api::ObjectRef pod = client_.state().get(api::kPod, record.ns, record.name);
    return !pod || pod->uid() != record.uid || !is_ours(*pod);
  });
  wake_blocked_pods();
}

Result<> Agent::check(const api::Object& pod, const api::PodCommand& command) const {
  PodActor* actor = TRY(running(pod));
  return actor->sandbox().check_running(command.container);
}

Result<std::unique_ptr<port::Command>> Agent::run(const api::Object& pod,
                                                  const api::PodCommand& command,
                                                  port::CommandEvents& events) {
  PodActor* actor = TRY(running(pod));
  return command.words.empty() ? actor->sandbox().attach(command, events)
                               : actor->sandbox().exec(command, events);
}

Result<std::unique_ptr<port::Stream>> Agent::connect(const api::Object& pod,
                                                     const port::Endpoint& to,
                                                     port::StreamEvents& events) {
  PodActor* actor = TRY(running(pod));
  return actor->sandbox().connect(to, events);
}

// --- Logs

namespace {

Error not_started(const ContainerState& state, const PodRecord& record, std::string_view reason) {
  std::string_view why = reason;
  if (reason == "ErrImagePull") why = "image can't be pulled";
  if (reason == "ImagePullBackOff") why = "trying and failing to pull image";
  return fail(Code::kBadRequest, join({"container \"", state.name, "\" in pod \"", record.name,
                                       "\" is waiting to start: ", why}));
}

// The attempt whose log is asked for.
Result<int64_t> attempt_of(json::Node pod,
                           const PodRecord& record,
                           const ContainerState& state,
                           bool previous) {
  const bool between = state.run == RunState::kTerminated && !state.waiting_reason.empty();
  if (previous) {
    if (between && state.ended) return state.ended->attempt;
    if (state.before) return state.before->attempt;
    return fail(Code::kBadRequest, join({"previous terminated container \"", state.name,
                                         "\" in pod \"", record.name, "\" not found"}));
  }
  if (state.run == RunState::kRunning) return state.attempt;
  if (state.ended) return state.ended->attempt;
  if (state.before) return state.before->attempt;
  return not_started(state, record, waiting_of(pod, record, state).reason);
}

}  // namespace

Result<std::unique_ptr<api::LogStream>> Agent::open(const api::Object& pod,
                                                    const api::LogOptions& options,
                                                    api::LogSink& sink) {
  const PodActor* actor = TRY(running(pod));
  const PodRecord& record = actor->record();
  const ContainerState* state = record.find(options.container);
  if (state == nullptr)
    return fail(Code::kBadRequest,
                join({"container ", options.container, " is not valid for pod ", pod.name()}));
  json::Tree tree;
  const int64_t attempt = TRY(attempt_of(pod.parse(tree), record, *state, options.previous));
  const LogInstance instance{record.uid, state->name, attempt};
  LogReader reader(ports_.disk, log_path(around_, record.uid, state->name, attempt), options,
                   log_buffer(around_, record.uid, state->name, attempt));
  const LogLife& life = *this;
  return std::unique_ptr<api::LogStream>(std::make_unique<LogTail>(
      LogTail::Ports{ports_.clock, ports_.queues.queue(port::QueueName::kContainerLogs)},
      std::move(reader), instance, life, options.follow, sink));
}

bool Agent::may_still_write(const LogInstance& instance) const {
  const PodActor* actor = find(instance.uid);
  const ContainerState* state =
      actor != nullptr ? actor->record().find(instance.container) : nullptr;
  return state != nullptr && state->alive() && state->attempt == instance.attempt;
}

// --- Usage

api::NodeUsage Agent::usage() {
  const Wall wall = ports_.clock.wall();
  const Mono now = ports_.clock.now();
  meter_.begin(now);
  api::NodeUsage usage;
  usage.name = options_.node_name;
  usage.at = wall;
  usage.window = meter_.window();
  usage.memory_available =
      static_cast<uint64_t>(std::max<int64_t>(memory_available(ports_.disk), 0));
  const auto total = static_cast<uint64_t>(std::max<int64_t>(around_.machine.memory_bytes, 0));
  usage.usage.memory_charge = total - std::min(usage.memory_available, total);
  usage.usage.memory_bytes = usage.usage.memory_charge;
  usage.usage.cpu_ns = cpu_time_ns(ports_.disk);
  usage.usage.nano_cores = meter_.rate("", usage.usage.cpu_ns, {now.ns});
  for (const auto& [uid, actor] : pods_) {
    api::PodUsage pod = pod_usage(actor->record(), wall);
    if (!pod.containers.empty()) usage.pods.push_back(std::move(pod));
  }
  meter_.end();
  return usage;
}

api::PodUsage Agent::pod_usage(const PodRecord& record, Wall now) {
  api::PodUsage pod{record.ns, record.name, record.uid, record.started, {}};
  for (const ContainerState& state : record.containers) {
    if (state.run != RunState::kRunning) continue;
    const std::string path = cgroups_.container_path(record.uid, state.id());
    api::ContainerUsage each{state.name, state.started, cgroups_.usage(path)};
    each.usage.nano_cores = meter_.rate(path, each.usage.cpu_ns, now - state.started);
    pod.containers.push_back(std::move(each));
  }
  return pod;
}

// --- Images

std::set<std::string> Agent::images_in_use() const {
  std::set<std::string> ids;
  for (const auto& [uid, actor] : pods_)
    actor->starter().add_images_in_use(ids);
  return ids;
}

void Agent::on_images_changed() {
  for (const auto& [uid, actor] : pods_)
    actor->images_changed();
  registration_.schedule();
}

void Agent::on_image_warning(std::string_view reason, const std::string& message) {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, options_.node_name);
  if (node) events_.warning(*node, reason, message);
}

void Agent::node_is_short(std::string_view resource) {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, options_.node_name);
  if (node) node_events_.short_of(*node, resource);
}

}  // namespace coracle::node
