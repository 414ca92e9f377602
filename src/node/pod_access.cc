// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod_access.h"

#include "base/bytes.h"
#include "node/api/container_paths.h"
#include "node/api/status.h"
#include "node/logs/log_buffers.h"
#include "node/pod/pod_actor.h"
#include "node/static_pod/static_pods.h"

namespace coracle::node {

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

Result<PodActor*> PodAccess::actor_of(const api::Object& pod) const {
  PodActor* actor = pods_.find(pod.uid());
  if (actor == nullptr && static_pods_ != nullptr)
    actor = pods_.find(static_pods_->uid_behind(pod));
  if (actor != nullptr) return actor;
  return fail(Code::kNotFound, join({"pod \"", pod.name(), "\" not found on node \"",
                                     node_.options.node_name, "\""}));
}

Result<std::unique_ptr<api::LogStream>> PodAccess::open_log(const api::Object& pod,
                                                            const api::LogOptions& options,
                                                            api::LogSink& sink) {
  const PodActor* actor = TRY(actor_of(pod));
  const PodRecord& record = actor->record();
  const ContainerState* state = record.find(options.container);
  if (state == nullptr)
    return fail(Code::kBadRequest,
                join({"container ", options.container, " is not valid for pod ", pod.name()}));
  json::Tree tree;
  const int64_t attempt = TRY(attempt_of(pod.parse(tree), record, *state, options.previous));
  const LogInstance instance{record.uid, state->name, attempt};
  LogReader reader(node_.ports.disk, log_path(node_, record.uid, state->name, attempt), options,
                   log_buffer(node_, record.uid, state->name, attempt));
  const LogLife& life = *this;
  return std::unique_ptr<api::LogStream>(std::make_unique<LogTail>(
      LogTail::Ports{node_.ports.clock, node_.ports.queues.queue(port::QueueName::kContainerLogs)},
      std::move(reader), instance, life, options.follow, sink));
}

bool PodAccess::may_still_write(const LogInstance& instance) const {
  const PodActor* actor = pods_.find(instance.uid);
  const ContainerState* state =
      actor != nullptr ? actor->record().find(instance.container) : nullptr;
  return state != nullptr && state->alive() && state->attempt == instance.attempt;
}

}  // namespace coracle::node
