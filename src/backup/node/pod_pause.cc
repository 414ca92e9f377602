// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/pod_pause.h"

#include "api/pod/claims.h"
#include "api/skim.h"
#include "base/log.h"
#include "base/sort.h"
#include "node/pod/pod_actor.h"

namespace coracle::backup {
namespace {

std::string paused_directory(const node::NodeContext& node) {
  return node.options.run_directory + "/paused";
}

std::string freezer_group(const node::NodeContext& node, std::string_view uid) {
  return node.cgroups.freezer_directory(node.cgroups.pod_path(uid));
}

bool mounts_read_only(json::Node pod, std::string_view claim) {
  bool is_read_only = false;
  for (const json::Node volume : pod["spec"]["volumes"]) {
    const json::Node source = volume["persistentVolumeClaim"];
    if (source["claimName"].string() != claim) continue;
    if (!source["readOnly"].boolean()) return false;
    is_read_only = true;
  }
  return is_read_only;
}

bool has_live_container(const node::PodActor& actor) {
  return std::ranges::any_of(actor.record().containers, &node::ContainerState::alive);
}

}  // namespace

// A Pod whose object is unknown may use any claim of its namespace.
std::vector<ClaimUser> find_users(const api::State& state,
                                  const node::PodTable& pods,
                                  std::span<const std::string> volumes) {
  std::vector<ClaimUser> users;
  for (const auto& [uid, actor] : pods.all()) {
    if (!actor->uses_volumes()) continue;
    json::Tree tree;
    const json::Node pod = actor->object() ? actor->object()->parse(tree) : json::Node();
    for (const std::string& name : volumes) {
      const api::ObjectRef volume = state.get(api::kPersistentVolume, {}, name);
      if (!volume) continue;
      const std::string& ns = actor->record().ns;
      const std::string_view claim = api::skim(volume->text(), {"spec", "claimRef", "name"});
      if ((!ns.empty() && ns != api::skim(volume->text(), {"spec", "claimRef", "namespace"})) ||
          (pod && std::ranges::count(api::claims_of(pod), claim) == 0))
        continue;
      if (users.empty() || users.back().uid != uid) users.push_back({uid});
      users.back().may_write = users.back().may_write || !mounts_read_only(pod, claim);
    }
  }
  return users;
}

PodPause::PodPause(const node::NodeContext& node,
                   const node::PodTable& pods,
                   std::vector<ClaimUser> users,
                   Callback<const Result<>&> on_hooks_done)
    : node_(node),
      pods_(pods),
      users_(std::move(users)),
      on_hooks_done_(std::move(on_hooks_done)),
      timer_(node.ports.clock.timer(*this)) {}

std::vector<ClaimUser> PodPause::take_interrupted(const node::NodeContext& node,
                                                  port::Freezer& freezer) {
  std::vector<ClaimUser> users;
  const Result<std::vector<std::string>> uids = node.ports.disk.list(paused_directory(node));
  if (!uids) return users;
  for (const std::string& uid : *uids) {
    freezer.thaw(freezer_group(node, uid));
    users.push_back({uid});
  }
  return users;
}

// The runtime creates the group with the Pod's first container.
Result<std::vector<std::string>> PodPause::freezer_groups() const {
  std::vector<std::string> groups;
  for (const ClaimUser& user : users_) {
    const node::PodActor* actor = pods_.find(user.uid);
    if (actor == nullptr || !user.may_write) continue;
    std::string group = freezer_group(node_, user.uid);
    if (node_.ports.disk.stat(group))
      groups.push_back(std::move(group));
    else if (std::ranges::count(actor->record().containers, node::RunState::kRunning,
                                &node::ContainerState::run) > 0)
      return fail(Code::kConflict, join({"cannot pause Pod ", actor->record().name, ": ", group,
                                         " does not exist; run `coracle check` on its node"}));
  }
  sort(groups);
  return groups;
}

void PodPause::set_probes_paused(bool is_paused) {
  for (const ClaimUser& user : users_) {
    if (node::PodActor* actor = pods_.find(user.uid))
      actor->set_probes_paused(is_paused && user.may_write);
  }
}

void PodPause::run_hooks(HookPhase phase) {
  phase_ = phase;
  next_ = 0;
  outcome_ = {};
  attempt_.reset();
  timer_->arm(node_.ports.clock.now());
}

void PodPause::note_failure(std::string_view cause) {
  const std::string message = join(
      {subject_,
       " failed: ", trim(cause).empty() ? "its exit code is not 0" : trim(cause).substr(0, 400)});
  if (may_fail_ || phase_ == HookPhase::kPost)
    LOG(kWarn, "backup: a hook failed", kv("error", message));
  if (!may_fail_ && outcome_) outcome_ = fail(Code::kConflict, message);
}

// A Pod without a process has nothing to prepare.
bool PodPause::start_hook(node::PodActor& actor) {
  json::Tree tree;
  const std::optional<BackupHook> hook =
      actor.object() ? backup_hook(actor.object()->parse(tree), phase_) : std::nullopt;
  if (!hook || !has_live_container(actor)) return false;
  subject_ = join(
      {"the ", phase_ == HookPhase::kPre ? "pre" : "post", " hook of Pod ", actor.record().name});
  may_fail_ = hook->may_fail;
  const node::ContainerState* container = actor.record().find(hook->container);
  if (container == nullptr || container->run != node::RunState::kRunning) {
    note_failure(join({"it has no running container \"", hook->container, "\""}));
    return false;
  }
  node::Deed command;
  command.way = node::Way::kCommand;
  command.command = hook->command;
  const auto index = static_cast<size_t>(container - actor.record().containers.data());
  attempt_ = node::begin_attempt(actor.sandbox().attempt_place(index), command, hook->timeout,
                                 {this, &PodPause::on_attempt});
  return true;
}

void PodPause::on_attempt(bool ok, std::string_view why) {
  if (!ok) note_failure(why);
  attempt_.reset();
  timer_->arm(node_.ports.clock.now());
}

void PodPause::on_alarm(port::Timer&) {
  const bool is_pre = phase_ == HookPhase::kPre;
  port::Disk& disk = node_.ports.disk;
  while (is_pre ? next_ < users_.size() && outcome_ : next_ < reached_) {
    const std::string& uid = users_[next_++].uid;
    if (is_pre) {
      reached_ = next_;
      static_cast<void>(disk.make_directories(paused_directory(node_)));
      static_cast<void>(disk.write_file(join({paused_directory(node_), "/", uid}), {}, 0600));
    }
    node::PodActor* actor = pods_.find(uid);
    if (actor != nullptr && start_hook(*actor)) return;
  }
  for (size_t i = 0; i < reached_ && !is_pre; ++i)
    static_cast<void>(disk.remove(join({paused_directory(node_), "/", users_[i].uid})));
  on_hooks_done_(Result<>(outcome_));
}

}  // namespace coracle::backup
