// SPDX-License-Identifier: GPL-2.0-or-later
// What a pod's decisions do: sandboxes, starts, stops, the end.
#include <algorithm>

#include "api/pod/image_name.h"
#include "api/pod/runtime_handler.h"
#include "base/bytes.h"
#include "base/log.h"
#include "json/utf8.h"
#include "node/cri/cri_pod.h"
#include "node/image/stop_signal.h"
#include "node/log_buffers.h"
#include "node/log_links.h"
#include "node/network/pod_network.h"
#include "node/pod/pod_actor.h"
#include "node/pod/pod_files.h"
#include "node/pod/status.h"
#include "node/runtime/container_start.h"
#include "node/runtime/links.h"
#include "node/runtime/sysctls.h"
#include "node/runtime/user_namespace.h"
#include "node/volume/volumes.h"

namespace coracle::node {

namespace {

constexpr Duration kSandboxEndPoll = milliseconds(500);
constexpr Duration kShowBackOffAfter = seconds(2);
constexpr size_t kKernelHostnameMax = 64;
constexpr int kLiveContainersMax = 64;  // A shim ignores further ones.

// A message can quote a field of any size, and the status repeats it for each container. The cause
// is at its end.
std::string shorten_message(std::string_view message) {
  constexpr size_t kPartBytes = 1024;
  if (message.size() <= 2 * kPartBytes) return std::string(message);
  const size_t tail = json::utf8_prefix(message, message.size() - kPartBytes).size();
  return join({json::utf8_prefix(message, kPartBytes), "...", message.substr(tail)});
}

}  // namespace

void PodActor::move(Phase to) {
  ASSERT(may_move(record_.phase, to));
  LOG(kDebug, "node: pod phase changed", kv("pod", record_.ns + "/" + record_.name),
      kv("from", phase_name(record_.phase)), kv("to", phase_name(to)));
  record_.phase = to;
  if (to == Phase::kStopping) record_.stopping_since = around_.ports.clock.now();
  if (to >= Phase::kStopping) images_.cancel_pulls();
  if (to == Phase::kEnded) {
    for (const ContainerState& state : record_.containers)
      around_.images.mark_used(state.image_id);
  }
  if (to == Phase::kRunning) record_.last_ip = record_.ip;
  if (to == Phase::kRemoved && sandbox_ == nullptr) needs_clean_up_ = true;
  if (to == Phase::kEnded && sandbox_ == nullptr) free_storage();
  if (to == Phase::kEnded && sandbox_ == nullptr && record_.ip) {
    around_.addresses.release(*record_.ip);
    record_.ip.reset();
  }
}

template <class Next>
void PodActor::remove_link(Next next) {
  const auto remove = [&links = around_.ports.links,
                       name = pod_link_name(around_.options.bridge, record_.uid)] {
    return links.remove_link(name);
  };
  around_.link_removals.submit(link_removal_, port::make_job(port::IfCancelled::kRun, remove,
                                                             [next](const Result<>&) { next(); }));
}

void PodActor::clean_up() {
  const std::string path = around_.pod_directory(record_.uid);
  around_.cgroups.remove_pod(record_.uid);
  remove_link([this] { around_.host.on_pod_over(); });
  if (record_.ip) around_.addresses.release(*record_.ip);
  record_.ip.reset();
  cost_ = StepQueue::Cost::kHeavy;
  jobs_.run([&disk = around_.disk, path] { return disk.remove(path + "/record.json"); },
            [](const Result<>&) {});
  remove_log_files();
  jobs_.remove_trees({path, around_.pod_run_directory(record_.uid)});
  jobs_.then([this] { around_.host.on_pod_over(); });
}

// --- The sandbox

bool PodActor::create_sandbox(json::Node pod) {
  const std::string sysctl = forbidden_sysctl(pod, around_.options.allowed_unsafe_sysctls);
  if (!sysctl.empty()) {
    record_.failed = true;
    record_.reason = "SysctlForbidden";
    record_.message = shorten_message(sysctl);
    warn("SysctlForbidden", sysctl);
    return true;
  }
  const std::string_view handler = pod["metadata"]["annotations"][api::kRuntimeHandler].string();
  if (!handler.empty() && around_.options.cri == nullptr) {
    fail_sandbox("FailedCreatePodSandBox", join({"Failed to create pod sandbox: no runtime for \"",
                                                 handler, "\" is configured"}));
    return true;
  }
  if (is_preparing_ || link_removal_.is_pending()) return false;
  if (sandbox_ != nullptr) {  // the one before is still ending
    record_.retry_at = around_.ports.clock.now() + kSandboxEndPoll;
    return true;
  }
  if (!tokens_.ensure(pod)) {
    record_.retry_at = around_.ports.clock.now() + seconds(30);  // or when the answer comes
    return true;
  }
  if (!prepared_volumes_) {
    prepare_volumes_later(pod);
    return false;
  }
  PreparedVolumes volumes = *std::exchange(prepared_volumes_, std::nullopt);
  if (!are_ready(volumes, pod)) return true;
  const bool on_host = pod["spec"]["hostNetwork"].boolean();
  if (!on_host && !record_.ip) record_.ip = around_.addresses.take();
  if (!on_host && !record_.ip) {
    fail_sandbox("FailedCreatePodSandBox",
                 join({"Failed to create pod sandbox: no free address in ",
                       around_.options.pod_cidr.four.text()}));
    return true;
  }
  record_.ip6 = record_.ip ? around_.addresses.ip6_of(*record_.ip) : std::nullopt;
  for (const std::string& problem : volumes.propagation_problems)
    warn("MountPropagation", problem);
  ask_for_sandbox(pod, std::move(volumes));
  return true;
}

void PodActor::ask_for_sandbox(json::Node pod, PreparedVolumes volumes) {
  port::SandboxOptions options;
  options.directory = around_.pod_directory(record_.uid) + "/sandbox";
  options.hostname = kernel_hostname(pod, around_.options.cluster_domain);
  options.host_network = pod["spec"]["hostNetwork"].boolean();
  if (options.hostname.size() > kKernelHostnameMax && !options.host_network) {
    fail_sandbox("FailedCreatePodSandBox",
                 join({"Failed to create pod sandbox: FQDN ", options.hostname,
                       " is too long (64 characters is the max, ",
                       std::to_string(options.hostname.size()), " characters requested)"}));
    return;
  }
  options.host_ipc = pod["spec"]["hostIPC"].boolean();
  options.share_processes = pod["spec"]["shareProcessNamespace"].boolean();
  options.mounts = std::move(volumes.mounts);
  if (const uint32_t first_id = first_host_id(pod, record_))
    options.mounts.push_back(user_namespace_mount(first_id));
  for (port::SandboxMount& mount : volumes.shared_mounts)
    options.mounts.push_back(std::move(mount));
  options.mounts.push_back(
      {"tmpfs", "shm", shm_path(around_, record_.uid), "nosuid,nodev,noexec,mode=1777,size=64m"});
  const Result<> made =
      around_.options.cri ? prepare_cri_sandbox(around_, pod, record_, options) : Result<>();
  if (!made)
    return fail_sandbox("FailedCreatePodSandBox",
                        join({"Failed to create pod sandbox: ", made.error().message}));
  move(Phase::kSettingUp);
  starting_since_ = around_.ports.clock.now();
  save();
  unlaunched_ = std::move(options);
  is_launch_recorded_ = false;
  jobs_.then([this] {
    is_launch_recorded_ = true;
    schedule();
  });
}

void PodActor::launch_sandbox() {
  const port::SandboxOptions options = *std::exchange(unlaunched_, std::nullopt);
  if (record_.phase != Phase::kSettingUp) return;
  if (record_.shutdown_by) return move(Phase::kNew);
  cost_ = StepQueue::Cost::kHeavy;
  Result<std::unique_ptr<port::Sandbox>> created = around_.ports.sandboxes.create(options, *this);
  if (created) {
    sandbox_ = std::move(*created);
  } else {
    move(Phase::kNew);
    fail_sandbox("FailedCreatePodSandBox",
                 join({"Failed to create pod sandbox: ", created.error().message}));
  }
}

void PodActor::fail_sandbox(std::string_view reason, const std::string& message) {
  record_.retry_at = around_.ports.clock.now() + record_.retry_backoff.next();
  warn(reason, message);
}

port::PodLink PodActor::link() const {
  const bool answers = sandbox_ != nullptr && !adopting_ && !ending_ && !sandbox_over_;
  return {answers ? sandbox_->pid() : 0, pod_link_name(around_.options.bridge, record_.uid),
          around_.options.bridge, around_.addresses.of_pod(*record_.ip, record_.ip6)};
}

// Its namespaces exist: connects them.
bool PodActor::try_sandbox(json::Node pod) {
  cost_ = StepQueue::Cost::kHeavy;
  Result<> connected;
  if (!pod["spec"]["hostNetwork"].boolean() && record_.ip) {
    if (around_.options.network != nullptr) connected = around_.options.network->prepare_for_pod();
    port::PodLink wanted = link();
    wanted.namespace_pid = sandbox_->pid();
    if (connected) connected = around_.ports.links.connect_pod(wanted);
  }
  if (connected) {
    record_.retry_backoff.reset();
    return true;
  }
  sandbox_->end();
  ending_ = true;
  move(Phase::kNew);
  fail_sandbox("FailedCreatePodSandBox",
               join({"Failed to create pod sandbox: ", connected.error().message}));
  return false;
}

void PodActor::end_sandbox() {
  probes_.clear();
  hooks_.clear();
  if (sandbox_ == nullptr || ending_) return;
  ending_ = true;
  const auto end = [this] {
    if (sandbox_ != nullptr && ending_) sandbox_->end();
    schedule();
  };
  // The sandbox keeps the exit codes until the record has them, unless the node is shutting down.
  remove_link([this, end] {
    if (record_.shutdown_by) return end();
    jobs_.then(end);
  });
}

// --- Starting

// True if the record has moved on. The first call submits a job, and a later one uses its result.
bool PodActor::start_container(size_t index, json::Node pod) {
  const ContainerState& state = record_.containers[index];
  if (!prepared_start_ || prepared_start_->container != state.name)
    return !is_preparing_ && prepare_start(index, pod);
  PreparedStart prepared = *std::exchange(prepared_start_, std::nullopt);
  if (prepared.sandbox_pid == sandbox_->pid() &&
      prepared.image == containers_of(pod)[index].node["image"].string())
    finish_start(index, pod, std::move(prepared));
  return true;
}

SetupRequest PodActor::setup_request(json::Node pod) {
  if (!is_starting()) starting_since_ = around_.ports.clock.now();
  is_preparing_ = true;
  return {around_, pod, record_, place(), tokens_.all(), *this};
}

bool PodActor::is_preparing_start(std::string_view container) const {
  return preparing_container_ == container ||
         (prepared_start_ && prepared_start_->container == container);
}

void PodActor::on_start_prepared(PreparedStart start) {
  preparing_container_.clear();
  is_preparing_ = false;
  prepared_start_ = std::move(start);
  schedule();
}

bool PodActor::prepare_start(size_t index, json::Node pod) {
  json::Tree in_force;
  pod = with_resources_in_force(pod, in_force);
  ContainerState& state = record_.containers[index];
  const ContainerSpec spec = containers_of(pod)[index];
  if (state.image != spec.node["image"].string())
    state.back_off = state.image_back_off = kContainerBackoff;
  state.image = spec.node["image"].string();
  state.show_back_off_at = {};
  if (around_.options.cri == nullptr &&
      std::ranges::count_if(record_.containers, &ContainerState::alive) >= kLiveContainersMax) {
    refuse_start(state, "CreateContainerError",
                 join({"the Pod has reached the limit of ", std::to_string(kLiveContainersMax),
                       " running containers"}));
    return true;
  }
  const EnsuredImages ensured = images_.ensure(pod, spec.node);
  state.pulling = ensured.state == EnsuredImages::State::kPulling;
  if (state.pulling) {
    state.not_before = around_.ports.clock.now();  // the end of the pull is acted on at once
    return true;
  }
  if (ensured.state == EnsuredImages::State::kFailed) {
    refuse_image(state, ensured);
    return true;
  }
  const int64_t attempt = state.ended ? restart_count(pod, record_, state) + 1 : state.attempt;
  if (!has_devices(state, pod, spec.node, join({state.name, "-", std::to_string(attempt)})))
    return true;
  PreparedStart start{state.name, state.image, resources_text(spec.node), attempt, sandbox_->pid()};
  start.pod_resources = pod_resources_text(pod);
  for (const auto& [reference, image] : ensured.images)
    start.images.emplace(reference, *image);
  state.not_before = around_.ports.clock.now();
  cost_ = StepQueue::Cost::kHeavy;
  preparing_container_ = state.name;
  jobs_.submit(make_start_job(setup_request(pod), std::move(start), sandbox_->first_pid()));
  return false;
}

void PodActor::finish_start(size_t index, json::Node pod, PreparedStart prepared) {
  ContainerState& state = record_.containers[index];
  const ContainerSpec spec = containers_of(pod)[index];
  Result<PreparedContainer>& start = prepared.result;
  if (!start) return refuse_start(state, "CreateContainerConfigError", start.error().message);
  const ContainerImages images = prepared.image_pointers();
  const Image* image = images.find(prepared.image)->second;
  retire_container(state, start->layer.empty() ? start->start.id : start->layer);
  ContainerState fresh;
  fresh.name = state.name;
  fresh.run = RunState::kStarting;
  fresh.attempt = prepared.attempt;
  fresh.image = spec.node["image"].string();
  fresh.image_id = image->id;
  if (const Result<api::ImageReference> reference = api::parse_image_reference(fresh.image))
    fresh.image_ref = image->reference_in(reference->repository());
  fresh.stop_signal = image->stop_signal;
  fresh.resources = std::move(prepared.resources);
  fresh.pod_resources = std::move(prepared.pod_resources);
  resized_generation_ = 0;  // The spec may have changed while the job ran.
  fresh.user = std::move(start->user);
  fresh.layer = std::move(start->layer);
  fresh.recursive_read_only = start->recursive_read_only;
  fresh.before = std::move(state.before);
  fresh.back_off = state.back_off;
  fresh.start_probed = spec.sidecar && state.start_probed;
  state = std::move(fresh);
  save();
  images_.record_start(pod, spec.node, images);
  if (!parse_stop_signal(state.stop_signal))
    warn("InvalidStopSignal",
         join({"The image's STOPSIGNAL \"", state.stop_signal,
               "\" is unknown; SIGTERM is used instead"}),
         state.name);
  event("Created", "Container created", state.name);
  const auto link = [files = around_.files(), record = record_, index] {
    const ContainerState& started = record.containers[index];
    if (started.layer.empty() && started.before) remove_old_logs(files, record.uid, started);
    link_logs(files, record);
    return true;
  };
  unsent_starts_.push_back(state.id());
  jobs_.run(link, [this, index, order = std::move(start->start)](bool) {
    if (std::erase(unsent_starts_, order.id) > 0) send_start(index, order);
    schedule();
  });
}

// The Pod may have been deleted or evicted while the disk was busy.
void PodActor::send_start(size_t index, const port::ContainerStart& order) {
  const bool is_deleted = record_.gone || (pod_ && pod_->deleting());
  if (is_deleted || record_.failed)
    record_.containers[index].run = RunState::kWaiting;
  else
    sandbox_->start(order);
}

// Before the next attempt takes its place.
void PodActor::retire_container(ContainerState& state, const std::string& next_directory) {
  if (!state.layer.empty() && state.layer != next_directory) remove_bundle(state.layer);
  if (!state.ended) return;
  if (!state.interrupted) state.back_off.next();
  state.before = std::move(state.ended);
  if (state.id() != next_directory)
    jobs_.remove_trees({bundle_path(around_, record_.uid, state.id())});
  if (!state.layer.empty()) return;
  const auto remove = [files = around_.files(), uid = record_.uid, id = state.id()] {
    return files.disk.remove(termination_path(files, uid, id));
  };
  jobs_.run(remove, [](const Result<>&) {});
}

void PodActor::back_off_start(ContainerState& state,
                              std::string_view reason,
                              const std::string& message) {
  state.run = state.ended ? RunState::kTerminated : RunState::kWaiting;
  state.waiting_reason = reason;
  state.waiting_message = shorten_message(message);
  state.not_before = around_.ports.clock.now() + state.image_back_off.next();
}

void PodActor::refuse_start(ContainerState& state,
                            std::string_view reason,
                            const std::string& message) {
  back_off_start(state, reason, message);
  warn("Failed", join({"Error: ", message}), state.name);
}

void PodActor::refuse_image(ContainerState& state, const EnsuredImages& failure) {
  const Mono now = around_.ports.clock.now();
  back_off_start(state, failure.reason, failure.message);
  state.not_before = std::max(state.not_before, now + failure.retry_after);
  if (failure.reason == "ErrImagePull") state.show_back_off_at = now + kShowBackOffAfter;
  warn("Failed", join({"Error: ", failure.reason}), state.name);
}

// --- Stopping

void PodActor::stop_container(size_t index, json::Node pod) {
  ContainerState& state = record_.containers[index];
  const Mono now = around_.ports.clock.now();
  state.stopped_at = now;
  stop_probes(index);
  std::string why = state.kill_reason;
  if (why.empty() && record_.phase == Phase::kRunning && !record_.shutdown_by)
    why = join({"Container ", state.name, " definition changed, will be restarted"});
  if (why.empty()) why = join({"Stopping container ", state.name});
  event("Killing", why, state.name);
  const json::Node spec = pod ? containers_of(pod)[index].node : json::Node();
  const json::Node hook = spec["lifecycle"]["preStop"];
  if (state.run != RunState::kRunning || !hook) return send_stop_signal(index);
  state.hook_until = stop_deadline(pod, record_, index, now);
  start_hook(index, HookType::kPreStop, spec, *state.hook_until - now);
}

AttemptPlace PodActor::attempt_place(size_t container) {
  CommandRunner& runner = *this;
  return {around_.ports.network,
          around_.ports.clock,
          around_.ports.random,
          runner,
          container,
          &around_.ports.budget.memory,
          budget::namespace_owner(record_.ns)};
}

void PodActor::start_hook(size_t index, HookType type, json::Node container, Duration limit) {
  HookListener& listener = *this;
  hooks_.push_back(std::make_unique<Hook>(attempt_place(index), type, container, place().pod_ip(),
                                          limit, listener));
}

void PodActor::on_hook(size_t container, HookType type, bool ok, std::string_view why) {
  schedule();
  if (container >= record_.containers.size()) return;
  ContainerState& state = record_.containers[container];
  const auto tree = pod_tree();
  const json::Node pod = tree->root;
  if (type == HookType::kPreStop) {
    if (!ok) warn("FailedPreStopHook", join({"PreStopHook failed: ", why}), state.name);
    if (state.hook_until) state.hook_until = around_.ports.clock.now();
  } else if (!ok) {
    warn("FailedPostStartHook", join({"PostStartHook failed: ", why}), state.name);
    if (state.alive()) state.kill_reason = "FailedPostStartHook";
  } else if (state.run == RunState::kStarting && pod) {
    container_ready(container, pod);
  }
}

void PodActor::end_due_hooks(json::Node pod) {
  for (size_t i = 0; i < record_.containers.size(); ++i) {
    ContainerState& state = record_.containers[i];
    if (!state.hook_until) continue;
    // Who deletes a pod once more may leave it less time.
    if (state.stopped_at)
      state.hook_until =
          std::min(*state.hook_until, stop_deadline(pod, record_, i, *state.stopped_at));
    if (around_.ports.clock.now() < *state.hook_until) continue;
    state.hook_until.reset();
    state.signal_due = state.alive();
  }
}

void PodActor::send_stop_signal(size_t index) {
  const ContainerState& state = record_.containers[index];
  if (sandbox_ != nullptr)
    sandbox_->signal(state.id(), parse_stop_signal(state.stop_signal).value_or(kDefaultStopSignal));
}

}  // namespace coracle::node
