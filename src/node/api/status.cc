// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/status.h"

#include <algorithm>
#include <array>
#include <map>

#include "api/conditions.h"
#include "api/pod/pod_phase.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "node/api/allocated_requests.h"
#include "node/api/decide.h"
#include "node/api/restart_rules.h"
#include "node/api/spec.h"

namespace coracle::node {

namespace {

bool is_over(const PodRecord& record) {
  return record.phase == Phase::kEnded || record.phase == Phase::kRemoved;
}

// Between an exit and the restart that follows it, while the rules ask for a pause.
bool in_crash_loop(const PodRecord& record, const ContainerState& state) {
  return state.run == RunState::kTerminated && record.phase == Phase::kRunning &&
         !state.waiting_reason.empty();
}

struct Count {
  size_t running = 0;
  size_t waiting = 0;
  size_t stopped = 0;
  size_t succeeded = 0;
};

Count count_main(json::Node pod, const PodRecord& record) {
  Count count;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  for (size_t i = 0; i < specs.size() && i < record.containers.size(); ++i) {
    if (specs[i].init || specs[i].ephemeral) continue;
    const ContainerState& state = record.containers[i];
    if (state.run == RunState::kRunning)
      ++count.running;
    else if (state.run == RunState::kTerminated && !in_crash_loop(record, state)) {
      ++count.stopped;
      if (state.ended && state.ended->exit_code == 0) ++count.succeeded;
    } else if (state.attempt > 0 || state.ended || state.before)
      ++count.stopped;
    else
      ++count.waiting;
  }
  return count;
}

}  // namespace

// An end is told when nothing runs any more: who hears of it may give the pod's place to another
// (upstream mergePodStatus).
std::string pod_phase(json::Node pod, const PodRecord& record) {
  const Count count = count_main(pod, record);
  const bool ready_to_run = is_initialized(pod, record) || count.running + count.stopped > 0;
  if (!is_over(record)) return ready_to_run && count.waiting == 0 ? "Running" : "Pending";
  const bool all = count.stopped > 0 && count.stopped == count.succeeded && count.waiting == 0;
  return ready_to_run && all && !record.failed ? "Succeeded" : "Failed";
}

namespace {

// The status repeats each mount, which must not double a Pod that is large already.
bool mounts_fit_in_status(json::Node pod) {
  constexpr size_t kBytesMax = 256 * 1024;
  constexpr size_t kSyntaxBytes = 32;
  size_t bytes = 0;
  for (const ContainerSpec& spec : containers_of(pod)) {
    for (const json::Node mount : spec.node["volumeMounts"])
      bytes += kSyntaxBytes + mount["name"].string().size() + mount["mountPath"].string().size();
  }
  return bytes <= kBytesMax;
}

// What the status of each container needs to know of the whole Pod. It is found once for all.
class PodFacts {
 public:
  PodFacts(json::Node pod, const PodRecord& record)
      : is_initialized_(is_initialized(pod, record)),
        lists_mounts_(mounts_fit_in_status(pod)) {
    for (const std::string_view list : {"initContainerStatuses", "containerStatuses"}) {
      for (const json::Node known : pod["status"][list])
        reported_restarts_[known["name"].string()] = known["restartCount"].integer();
    }
  }

  bool has_initialized() const { return is_initialized_; }
  bool lists_mounts() const { return lists_mounts_; }

  Waiting waiting_of(const ContainerState& state) const {
    if (!state.waiting_reason.empty()) return {state.waiting_reason, state.waiting_message};
    return {is_initialized_ ? "ContainerCreating" : "PodInitializing", ""};
  }

  int64_t restart_count(const ContainerState& state) const {
    const auto reported = reported_restarts_.find(state.name);
    if ((!state.ended && !state.before) || reported == reported_restarts_.end())
      return state.attempt;
    return std::max<int64_t>(state.attempt, reported->second);
  }

 private:
  const bool is_initialized_;
  bool lists_mounts_;
  std::map<std::string_view, int64_t> reported_restarts_;
};

}  // namespace

Waiting waiting_of(json::Node pod, const PodRecord& record, const ContainerState& state) {
  return PodFacts(pod, record).waiting_of(state);
}

int64_t restart_count(json::Node pod, const PodRecord& record, const ContainerState& state) {
  return PodFacts(pod, record).restart_count(state);
}

// --- Container statuses

namespace {

// `of` is a ContainerState or a Termination.
template <class Attempt>
std::string container_url(const PodRecord& record, const ContainerState& state, const Attempt& of) {
  if (!of.runtime_id.empty()) return of.runtime_id;
  return join({"crun://", container_id(record, state, of.attempt)});
}

void put_termination(json::Node into,
                     const PodRecord& record,
                     const ContainerState& state,
                     const Termination& end) {
  const json::Node at = into.object("terminated");
  at.set("exitCode", end.exit_code);
  at.set("reason", end.reason);
  if (!end.message.empty()) at.set("message", end.message);
  if (end.started.ns == 0 && end.reason == kUnknownReason)
    at.set_null("startedAt");
  else
    at.set("startedAt", rfc3339(end.started));
  at.set("finishedAt", rfc3339(end.finished));
  at.set("containerID", container_url(record, state, end));
}

void put_state(json::Node into,
               const PodFacts& facts,
               const PodRecord& record,
               const ContainerState& at) {
  const json::Node state = into.object("state");
  const json::Node last = into.object("lastState");
  if (at.run == RunState::kRunning) {
    state.object("running").set("startedAt", rfc3339(at.started));
  } else if (at.run == RunState::kTerminated && at.ended && !in_crash_loop(record, at)) {
    put_termination(state, record, at, *at.ended);
  } else if (is_over(record) && !at.ended && facts.has_initialized()) {
    const json::Node end = state.object("terminated");  // upstream TerminatePod
    end.set("exitCode", kUnknownExit);
    end.set("reason", kUnknownReason);
    end.set("message", kUnknownMessage);
  } else {
    const Waiting why = facts.waiting_of(at);
    const json::Node waiting = state.object("waiting");
    waiting.set("reason", why.reason);
    if (!why.message.empty()) waiting.set("message", why.message);
    if (at.ended) return put_termination(last, record, at, *at.ended);
  }
  if (at.before) put_termination(last, record, at, *at.before);
}

bool is_ready(const ContainerSpec& spec, const ContainerState& at) {
  if (spec.ephemeral) return false;  // upstream: nobody asks
  if (spec.init && !spec.sidecar)
    return at.run == RunState::kTerminated && at.ended && at.ended->exit_code == 0;
  return at.run == RunState::kRunning && at.ready;
}

void put_mounts(json::Node into, json::Node container, const ContainerState& at) {
  if (container["volumeMounts"].size() == 0) return;
  const json::Node list = into.array("volumeMounts");
  for (const json::Node mount : container["volumeMounts"]) {
    const json::Node row = list.append_object();
    row.set("name", mount["name"].string());
    row.set("mountPath", mount["mountPath"].string());
    if (!mount["readOnly"].boolean()) continue;
    row.set("readOnly", true);
    const bool is_recursive =
        at.recursive_read_only && mount["recursiveReadOnly"].string("Disabled") != "Disabled";
    row.set("recursiveReadOnly", std::string_view(is_recursive ? "Enabled" : "Disabled"));
  }
}

// Those in force, which a resize that waits has not changed yet.
void put_resources(json::Node row, const ContainerSpec& spec, const ContainerState& at) {
  if (at.run != RunState::kRunning) return;
  json::Tree tree;
  const json::Node resources = resources_in_force(spec.node, at.resources, tree);
  if (resources["requests"]) row.set("allocatedResources", resources["requests"]);
  row.set("resources", resources ? resources : tree.make_object());
}

void put_container(json::Node list,
                   const ContainerSpec& spec,
                   const ContainerState& at,
                   const StatusContext& context,
                   const PodFacts& facts) {
  const json::Node row = list.append_object();
  row.set("name", spec.name());
  put_state(row, facts, context.record, at);
  row.set("ready", is_ready(spec, at));
  row.set("restartCount", facts.restart_count(at));
  row.set("image", spec.node["image"].string());
  row.set("imageID", at.image_ref.empty() ? at.image_id : at.image_ref);
  const bool was_made = at.run != RunState::kWaiting && at.run != RunState::kStarting;
  if (was_made)
    row.set("containerID", container_url(context.record, at, at));
  else if (at.before)
    row.set("containerID", container_url(context.record, at, *at.before));
  row.set("started", at.run == RunState::kRunning && at.start_probed);
  put_resources(row, spec, at);
  if (facts.lists_mounts()) put_mounts(row, spec.node, at);
  if (!was_made || at.user.empty()) return;
  json::Tree tree;
  if (const Result<json::Node> user = tree.parse(at.user)) row.object("user").set("linux", *user);
}

// Turned away before anything began: its own reason is what there is to see.
bool is_rejected(const PodRecord& record) {
  return is_over(record) && record.failed &&
         std::ranges::none_of(record.containers, [](const ContainerState& at) {
           return at.run != RunState::kWaiting || at.before;
         });
}

void put_containers(json::Node status, const StatusContext& context) {
  const std::vector<ContainerSpec> specs = containers_of(context.pod);
  std::vector<size_t> main;
  status.remove("initContainerStatuses");
  status.remove("containerStatuses");
  status.remove("ephemeralContainerStatuses");
  if (is_rejected(context.record)) return;
  const PodFacts facts(context.pod, context.record);
  const size_t known = std::min(specs.size(), context.record.containers.size());
  for (size_t i = 0; i < known; ++i) {
    if (!specs[i].init && !specs[i].ephemeral) {
      main.push_back(i);
      continue;
    }
    const json::Node list =
        status.array(specs[i].init ? "initContainerStatuses" : "ephemeralContainerStatuses");
    put_container(list, specs[i], context.record.containers[i], context, facts);
  }
  // Upstream sorts these by name and keeps the init containers in spec order.
  sort(main, [&](size_t a, size_t b) { return specs[a].name() < specs[b].name(); });
  for (const size_t i : main)
    put_container(status.array("containerStatuses"), specs[i], context.record.containers[i],
                  context, facts);
}

// --- Conditions

struct Condition {
  std::string_view type;
  std::string_view status;
  std::string reason;
  std::string message;
};

std::string names_of(const std::vector<std::string_view>& names) {
  std::string text = "[";
  for (const std::string_view name : names) {
    if (text.size() > 1) text += ' ';
    text += name;
  }
  return text + "]";
}

Condition initialized(json::Node pod, const PodRecord& record, std::string_view phase) {
  if (is_initialized(pod, record)) {
    return {"Initialized", "True", phase == "Succeeded" ? "PodCompleted" : "", ""};
  }
  std::vector<std::string_view> missing;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  for (size_t i = 0; i < specs.size() && i < record.containers.size(); ++i) {
    const ContainerState& at = record.containers[i];
    const bool done = specs[i].sidecar ? at.start_probed : at.ended && at.ended->exit_code == 0;
    if (specs[i].init && !done) missing.push_back(specs[i].name());
  }
  return {"Initialized", "False", "ContainersNotInitialized",
          join({"containers with incomplete status: ", names_of(missing)})};
}

Condition containers_ready(json::Node pod, const PodRecord& record, std::string_view phase) {
  if (phase == "Succeeded") return {"ContainersReady", "False", "PodCompleted", ""};
  if (phase == "Failed") return {"ContainersReady", "False", "PodFailed", ""};
  if (record.shutdown_by)
    return {"ContainersReady", "False", "ContainersNotReady", "the node is shutting down"};
  std::vector<std::string_view> unready;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  for (size_t i = 0; i < specs.size() && i < record.containers.size(); ++i) {
    if (specs[i].ephemeral || (specs[i].init && !specs[i].sidecar)) continue;
    if (!is_ready(specs[i], record.containers[i])) unready.push_back(specs[i].name());
  }
  if (unready.empty()) return {"ContainersReady", "True", "", ""};
  return {"ContainersReady", "False", "ContainersNotReady",
          join({"containers with unready status: ", names_of(unready)})};
}

Condition ready(json::Node pod, const Condition& containers) {
  Condition all{"Ready", containers.status, containers.reason, containers.message};
  if (containers.status != "True") return all;
  std::string missing;
  for (const json::Node gate : pod["spec"]["readinessGates"]) {
    const std::string_view type = gate["conditionType"].string();
    const json::Node found = api::find_condition(pod["status"], type);
    if (found["status"].string() == "True") continue;
    if (!missing.empty()) missing += ", ";
    missing += found ? join({"the status of pod readiness gate \"", type,
                             "\" is not \"True\", but ", found["status"].string()})
                     : join({"corresponding condition of pod readiness gate \"", type,
                             "\" does not exist."});
  }
  if (missing.empty()) return all;
  return {"Ready", "False", "ReadinessGatesNotReady", missing};
}

void put_condition(json::Node list, const Condition& condition, const StatusContext& context) {
  const json::Node stored = api::find_condition(context.pod["status"], condition.type);
  const json::Node row = list.append_object();
  row.set("type", condition.type);
  const json::Node generation = context.pod["metadata"]["generation"];
  if (generation) row.set("observedGeneration", generation.integer());
  row.set("status", condition.status);
  row.set_null("lastProbeTime");
  const bool same = stored["status"].string() == condition.status;
  row.set("lastTransitionTime",
          same ? stored["lastTransitionTime"].string() : std::string_view(rfc3339(context.now)));
  if (!condition.reason.empty()) row.set("reason", condition.reason);
  if (!condition.message.empty()) row.set("message", condition.message);
}

constexpr std::string_view kDisruption = "DisruptionTarget";
constexpr std::string_view kAllRestarting = "AllContainersRestarting";
constexpr std::array<std::string_view, 6> kOwnConditions = {
    "PodReadyToStartContainers", "Initialized",  "Ready",
    "ContainersReady",           "PodScheduled", kAllRestarting};

void put_conditions(json::Node status, std::string_view phase, const StatusContext& context) {
  const json::Node stored = context.pod["status"]["conditions"];
  const PodRecord& record = context.record;
  status.remove("conditions");
  const json::Node list = status.array("conditions");
  const bool stands = record.phase == Phase::kRunning || record.phase == Phase::kStopping;
  put_condition(list, {"PodReadyToStartContainers", stands ? "True" : "False", "", ""}, context);
  put_condition(list, initialized(context.pod, record, phase), context);
  const Condition containers = containers_ready(context.pod, record, phase);
  put_condition(list, ready(context.pod, containers), context);
  put_condition(list, containers, context);
  put_condition(list, {"PodScheduled", "True", "", ""}, context);
  if (may_restart_all(context.pod)) {
    Condition restarting{kAllRestarting, "False", "", ""};
    if (record.restarts_all && record.phase == Phase::kRunning)
      restarting = {kAllRestarting, "True", "RestartAllContainersStarted",
                    "container exited with restart policy rule"};
    put_condition(list, restarting, context);
  }
  const ResizeState& resize = record.resize;
  if (!resize.type.empty())
    put_condition(list, {resize.type, "True", std::string(resize.reason), resize.message}, context);
  const bool evicted =
      is_over(record) && (record.reason == "Evicted" || record.reason == kShutdownReason ||
                          record.reason == kPreemptedReason);
  if (evicted)
    put_condition(list, {kDisruption, "True", "TerminationByKubelet", record.message}, context);
  for (const json::Node condition : stored) {
    const std::string_view type = condition["type"].string();
    if ((evicted && type == kDisruption) || type.starts_with("PodResize")) continue;
    if (std::ranges::find(kOwnConditions, type) == kOwnConditions.end()) list.append(condition);
  }
}

void put_pod_resources(json::Node status, json::Node pod, const PodRecord& record) {
  json::Tree tree;
  if (const Result<json::Node> in_force = tree.parse(record.resources))
    status.set("resources", *in_force);
  status.remove("allocatedResources");
  if (is_rejected(record)) return;
  for (const auto& [name, quantity] : allocated_requests(pod, record))
    status.object("allocatedResources").set(name, std::string_view(quantity));
}

// `list` is hostIPs or podIPs: a field of its own names the first of them.
void put_ips(json::Node status, std::string_view list, std::string_view ips) {
  const std::vector<std::string_view> all = split(ips, ',');
  status.set(list.substr(0, list.size() - 1), all.front());
  status.remove(list);
  for (const std::string_view ip : all)
    status.array(list).append_object().set("ip", ip);
}

void put_addresses(json::Node status, const StatusContext& context) {
  if (!context.host_ips.empty()) put_ips(status, "hostIPs", context.host_ips);
  const Phase phase = context.record.phase;
  std::string ips;
  if (context.pod["spec"]["hostNetwork"].boolean()) {
    if (phase != Phase::kNew || status["podIP"]) ips = context.host_ips;
  } else if (phase != Phase::kNew && phase != Phase::kSettingUp) {
    ips = context.record.ips();
  }
  if (!ips.empty()) put_ips(status, "podIPs", ips);  // an ended pod keeps the addresses it had
}

}  // namespace

json::Node make_status(json::Tree& tree, const StatusContext& context) {
  const json::Node stored = context.pod["status"];
  const json::Node status = stored.is_object() ? tree.detached(stored) : tree.detached_object();
  // No pod comes back from its end, whoever declared it.
  const std::string phase = api::has_ended(context.pod) ? std::string(stored["phase"].string())
                                                        : pod_phase(context.pod, context.record);
  status.set("phase", phase);
  const json::Node generation = context.pod["metadata"]["generation"];
  if (generation) status.set("observedGeneration", generation.integer());
  const bool over = is_over(context.record);
  api::set_or_remove(status, "reason", over ? context.record.reason : "");
  api::set_or_remove(status, "message", over ? context.record.message : "");
  put_conditions(status, phase, context);
  put_containers(status, context);
  put_pod_resources(status, context.pod, context.record);
  put_addresses(status, context);
  if (!status["startTime"]) status.set("startTime", rfc3339(context.record.started));
  if (!status["qosClass"]) status.set("qosClass", qos_name(qos_of(context.pod)));
  return status;
}

std::string status_patch(json::Node stored, json::Node wanted) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  const json::Node patch = root.object("status");
  for (const json::Node field : wanted) {
    if (!json::equal(field, stored[field.key()])) patch.set(field.key(), field);
  }
  for (const json::Node field : stored) {
    if (!wanted[field.key()]) patch.set_null(field.key());
  }
  return patch.size() == 0 ? std::string() : json::write(root);
}

}  // namespace coracle::node
