// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_sandbox.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "network/api/links.h"
#include "network/api/pod_network.h"
#include "node/api/container_paths.h"
#include "node/api/pod_files.h"
#include "node/api/spec.h"
#include "node/pod/counted_command.h"
#include "node/runtime/command.h"
#include "node/runtime/user_namespace.h"

namespace coracle::node {

namespace {

constexpr size_t kKernelHostnameMax = 64;

}  // namespace

PodSandbox::PodSandbox(PodContext& context, const Shared& shared, SandboxListener& listener)
    : context_(context),
      shared_(shared),
      listener_(listener) {
  if (record_.ip) shared_.addresses.claim(*record_.ip);
}

template <class Next>
void PodSandbox::remove_link(Next next) {
  const auto remove = [&links = node_.ports.links, name = shared_.link_names.release(record_.uid)] {
    return links.remove_link(name);
  };
  shared_.link_removals.submit(link_removal_, port::make_job(port::IfCancelled::kRun, remove,
                                                             [next](const Result<>&) { next(); }));
}

// --- The life cycle

Result<> PodSandbox::reserve(json::Node pod, PreparedVolumes volumes) {
  const bool on_host = pod["spec"]["hostNetwork"].boolean();
  if (!on_host && !record_.ip) record_.ip = shared_.addresses.take();
  if (!on_host && !record_.ip)
    return fail(Code::kUnavailable,
                "no free address in " + node_.options.pod_cidr.primary().text());
  record_.ip6 = record_.ip ? shared_.addresses.ip6_of(*record_.ip) : std::nullopt;
  for (const std::string& problem : volumes.propagation_problems)
    context_.warn("MountPropagation", problem);
  const std::string hostname = kernel_hostname(pod, node_.options.cluster_domain);
  if (hostname.size() > kKernelHostnameMax && !on_host)
    return fail(Code::kBadRequest,
                join({"FQDN ", hostname, " is too long (64 characters is the max, ",
                      std::to_string(hostname.size()), " characters requested)"}));
  mounts_ = std::move(volumes.mounts);
  if (const uint32_t first_id = first_host_id(pod, record_))
    mounts_.push_back(user_namespace_mount(first_id));
  for (port::SandboxMount& mount : volumes.shared_mounts)
    mounts_.push_back(std::move(mount));
  mounts_.push_back(
      {"tmpfs", "shm", shm_path(node_, record_.uid), "nosuid,nodev,noexec,mode=1777,size=64m"});
  return {};
}

void PodSandbox::create_when_saved() {
  ASSERT(state_ == State::kNone && record_.phase == Phase::kSettingUp);
  state_ = State::kRecording;
  context_.save();
  context_.jobs.then([this] {
    ASSERT(state_ == State::kRecording);
    state_ = State::kRecorded;
    context_.schedule();
  });
}

void PodSandbox::cancel_creation() {
  ASSERT(is_recorded());
  state_ = State::kNone;
  mounts_.clear();
}

Result<> PodSandbox::create(json::Node pod) {
  ASSERT(is_recorded() && !exists());
  state_ = State::kNone;
  context_.steps.mark_heavy();
  static_cast<void>(node_.cgroups.configure_pod(record_.uid, pod, context_.place().memory_bytes));
  SandboxConfig config{.pod = pod,
                       .record = record_,
                       .directories = context_.directories(),
                       .hostname = kernel_hostname(pod, node_.options.cluster_domain),
                       .addresses = {},
                       .cgroup_path = node_.cgroups.pod_path(record_.uid),
                       .mounts = std::exchange(mounts_, {})};
  if (record_.ip && !pod["spec"]["hostNetwork"].boolean()) config.addresses = link().addresses;
  sandbox_ = TRY(shared_.runtime.create(config, listener_));
  state_ = State::kCreating;
  return {};
}

Result<> PodSandbox::connect_network(json::Node pod) {
  if (!has_namespaces()) return fail(Code::kUnavailable, "the sandbox has ended");
  state_ = State::kReady;
  context_.steps.mark_heavy();
  if (pod["spec"]["hostNetwork"].boolean() || !record_.ip) return {};
  Result<> connected;
  if (node_.options.network != nullptr) connected = node_.options.network->prepare_for_pod();
  if (connected) connected = node_.ports.links.connect_pod(link());
  if (connected) return {};
  state_ = State::kEnding;
  sandbox_->end();
  return connected;
}

Result<> PodSandbox::adopt() {
  ASSERT(state_ == State::kNone);
  state_ = State::kAdopting;
  is_adopting_ = true;
  sandbox_ = TRY(shared_.runtime.adopt(record_.uid, context_.directories(), listener_));
  return {};
}

void PodSandbox::end_adopted() {
  ASSERT(state_ == State::kAdopting);
  is_adopting_ = record_.torn;
  state_ = State::kEnding;
  sandbox_->end();
}

void PodSandbox::expect_end(Duration grace) {
  if (exists()) sandbox_->expect_end(grace);
}

void PodSandbox::end() {
  if (!exists() || state_ >= State::kEnding) return;
  state_ = State::kEnding;
  const auto finish = [this] {
    if (state_ == State::kEnding) sandbox_->end();
    context_.schedule();
  };
  // The sandbox keeps the exit codes until the record has them, unless the node is shutting down.
  remove_link([this, finish] {
    if (record_.shutdown_by) return finish();
    context_.jobs.then(finish);
  });
}

bool PodSandbox::on_ready() {
  if (state_ == State::kCreating) state_ = State::kCreated;
  if (state_ != State::kAdopting) return false;
  state_ = State::kReady;
  is_adopting_ = false;
  return true;
}

// The runtime's object is making this call, so it is freed in the next step.
void PodSandbox::on_lost() {
  state_ = State::kLost;
  is_adopting_ = false;
  ++generation_;
}

void PodSandbox::begin_step() {
  if (state_ == State::kLost) {
    sandbox_.reset();
    state_ = State::kNone;
  }
  ASSERT(exists() == (state_ >= State::kCreating));
  if (!std::exchange(has_stale_cgroup_, false)) return;
  node_.cgroups.remove_pod(record_.uid);
  context_.steps.mark_heavy();
}

// --- Address, link and control group

bool PodSandbox::has_foreign_address() const {
  return record_.ip && !shared_.addresses.contains(*record_.ip);
}

void PodSandbox::release_address() {
  if (record_.ip) shared_.addresses.release(*record_.ip);
  record_.ip.reset();
}

void PodSandbox::release_all() {
  ASSERT(!exists());
  node_.cgroups.remove_pod(record_.uid);
  remove_link([this] { context_.pods.on_pod_over(); });
  release_address();
  context_.steps.mark_heavy();
}

port::PodLink PodSandbox::link() const {
  ASSERT(record_.ip);
  return {network_namespace(), shared_.link_names.name_of(record_.uid), node_.options.bridge,
          shared_.addresses.of_pod(*record_.ip, record_.ip6)};
}

std::string PodSandbox::network_namespace() const {
  return has_namespaces() ? sandbox_->network_namespace() : "";
}

int64_t PodSandbox::network_pid() const {
  if (!has_namespaces()) return 0;
  if (sandbox_->pid() > 0) return sandbox_->pid();
  const auto found =
      std::ranges::find(record_.containers, RunState::kRunning, &ContainerState::run);
  return found == record_.containers.end() ? 0 : found->pid;
}

// --- Containers

std::unique_ptr<PendingContainer> PodSandbox::new_container() const {
  ASSERT(exists());
  return sandbox_->new_container();
}

void PodSandbox::start(PendingContainer& container) {
  ASSERT(exists());
  sandbox_->start(container);
}

void PodSandbox::signal(const std::string& id, int signal) {
  if (exists()) sandbox_->signal(id, signal);
}

void PodSandbox::kill(const std::string& id) {
  if (exists()) sandbox_->kill(id);
}

void PodSandbox::forget(const std::string& id) {
  if (exists() && state_ != State::kLost) sandbox_->forget(id);
}

void PodSandbox::note_cgroup(const ContainerStatus& status) {
  node_.cgroups.name_container(record_.uid, status.id, status.cgroup_name);
}

bool PodSandbox::was_oom_killed(const ContainerStatus& status) const {
  return status.was_oom_killed ||
         node_.cgroups.had_oom_kill(node_.cgroups.container_path(record_.uid, status.id));
}

// --- Streams

// A container counts as running during its postStart hook, so that a slow hook can be examined.
Result<> PodSandbox::check_running(std::string_view container) const {
  const ContainerState* state = record_.find(container);
  if (exists() && state != nullptr && (state->run == RunState::kRunning || state->pid > 0))
    return {};
  return fail(Code::kBadRequest, join({"container not found (\"", container, "\")"}));
}

Result<std::unique_ptr<port::Command>> PodSandbox::exec(const api::PodCommand& command,
                                                        port::CommandEvents& events) {
  TRY(check_running(command.container));
  const ContainerState& state = *record_.find(command.container);
  auto turn = std::make_unique<budget::Reservation>();
  TRY(turn->take(node_.ports.budget.exec_commands, budget::namespace_owner(record_.ns), 1));
  return counted(
      exec_in(*sandbox_,
              {state.id(), state.directory(), command.words, command.input, command.terminal},
              events),
      node_.ports.budget.shares, std::move(turn));
}

// For probes and hooks; a container that is still at its postStart hook is run in all the same.
Result<std::unique_ptr<port::Command>> PodSandbox::run_in(size_t container,
                                                          const std::vector<std::string>& words,
                                                          Duration timeout,
                                                          port::CommandEvents& events) {
  if (sandbox_ == nullptr || container >= record_.containers.size())
    return fail(Code::kUnavailable, "the container is not running");
  if (context_.health.disk_blocks_callers())  // crun would hang beyond the reach of SIGKILL
    return fail(Code::kUnavailable, "the data disk of the node does not respond");
  const ContainerState& state = record_.containers[container];
  return counted(
      exec_in(
          *sandbox_,
          {.id = state.id(), .directory = state.directory(), .words = words, .timeout = timeout},
          events),
      node_.ports.budget.shares);
}

Result<std::unique_ptr<port::Command>> PodSandbox::attach(const api::PodCommand& command,
                                                          port::CommandEvents& events) {
  TRY(check_running(command.container));
  if (!context_.object)
    return fail(Code::kBadRequest, join({"container not found (\"", command.container, "\")"}));
  const auto tree = context_.tree();
  json::Node spec;
  for (const ContainerSpec& each : containers_of(tree->root)) {
    if (each.name() == command.container) spec = each.node;
  }
  AttachInput input = spec["stdinOnce"].boolean() ? AttachInput::kOnce : AttachInput::kShared;
  if (!command.input || !spec["stdin"].boolean()) input = AttachInput::kNone;
  const std::string id = record_.find(command.container)->id();
  return attach_to(*sandbox_, node_.ports.clock, id, input, events);
}

Result<std::unique_ptr<port::Stream>> PodSandbox::connect(const port::Endpoint& to,
                                                          port::StreamEvents& events) {
  if (sandbox_ == nullptr || record_.phase != Phase::kRunning)
    return fail(Code::kBadRequest, join({"sandbox of pod ", record_.name, " is not running"}));
  return sandbox_->connect(to, events);
}

AttemptPlace PodSandbox::attempt_place(size_t container) {
  CommandRunner& runner = *this;
  return {node_.ports.network,
          node_.ports.clock,
          node_.ports.random,
          runner,
          container,
          &node_.ports.budget.memory,
          budget::namespace_owner(record_.ns),
          &node_.ports.budget.probe_commands,
          record_.shutdown_by ? nullptr : &node_.ports.budget.hook_commands};
}

}  // namespace coracle::node
