// SPDX-License-Identifier: GPL-2.0-or-later
// What the API hears of a pod: its status, its events, its end.
#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "node/pod/pod_actor.h"
#include "node/pod/status.h"

namespace coracle::node {

namespace {

constexpr uint64_t kStatusCall = 1;
constexpr uint64_t kDeleteCall = 2;
constexpr Duration kQuietStart = milliseconds(250);
constexpr Duration kQuietRestart = seconds(1);  // a kubelet looks at its containers no more often
constexpr Duration kQuietReplacement = seconds(2);

// Each container's start changes the status, and each write costs the size of the whole Pod. A Pod
// with many containers therefore pauses between its writes, so that their number does not grow too.
Duration status_pause(const PodRecord& record) {
  constexpr size_t kFewContainers = 8;
  if (record.containers.size() <= kFewContainers) return {};
  return milliseconds(50 * static_cast<int64_t>(record.containers.size() - kFewContainers));
}

}  // namespace

void PodActor::write_status(json::Node pod) {
  if (record_.foreign) {
    if (!std::exchange(record_.final_stored, true)) schedule();
    return;
  }
  if (status_pending_) return;
  if (around_.ports.clock.now() < status_paused_until_ && record_.phase < Phase::kStopping)
    return wake(status_paused_until_);
  json::Tree tree;
  const json::Node wanted =
      make_status(tree, {pod, record_, around_.ports.clock.wall(), around_.node_ip});
  std::string patch = status_patch(pod["status"], wanted);
  // A server that does not keep a field as it was sent must not be asked again and again.
  const bool stored = patch.empty() || (patch == done_patch_ && pod_->version() == done_version_);
  if (stored) {
    const bool was_final = record_.final_stored;
    record_.final_stored = record_.phase == Phase::kEnded;
    if (record_.final_stored && !was_final) schedule();
    return;
  }
  const Mono earliest = status_not_before();
  if (around_.ports.clock.now() < earliest) return wake(earliest);
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.subresource = api::Subresource::kStatus;
  call.key = {&api::kPod, record_.ns, record_.name};
  call.body = patch;
  call.expected_uid = record_.uid;
  call.expected_version = pod_->version();
  sent_patch_ = std::move(patch);
  status_pending_ = true;
  status_paused_until_ = around_.ports.clock.now() + status_pause(record_);
  around_.client.submit(std::move(call), *this, kStatusCall);
}

// A start that takes a moment is told of once, when it is done: each status is a write to flash.
bool PodActor::is_starting() const {
  return record_.phase == Phase::kSettingUp || is_preparing_ || prepared_volumes_ ||
         prepared_start_ ||
         std::ranges::any_of(record_.containers, [](const ContainerState& state) {
           return state.run == RunState::kStarting;
         });
}

// In a crash loop, a container that exits at once is not reported as running. A kubelet changes a
// container's image in one step, so a quick change never shows as not ready.
Mono PodActor::status_not_before() const {
  if (replaced_ && record_.phase == Phase::kRunning &&
      record_.containers[replaced_->first].run != RunState::kRunning &&
      around_.ports.clock.now() < replaced_->second + kQuietReplacement)
    return std::max(call_not_before_, replaced_->second + kQuietReplacement);
  if (unread_messages_ > 0) return std::max(call_not_before_, messages_due_);
  const bool is_retrying = std::ranges::any_of(record_.containers, [](const ContainerState& state) {
    return state.alive() && !state.layer.empty();
  });
  if (!is_retrying && !is_starting()) return call_not_before_;
  return std::max(call_not_before_, starting_since_ + (is_retrying ? kQuietRestart : kQuietStart));
}

void PodActor::delete_object() {
  if (delete_pending_ || delete_done_) return;
  if (around_.ports.clock.now() < call_not_before_) return wake(call_not_before_);
  api::Call call;
  call.verb = api::CallVerb::kDelete;
  call.key = {&api::kPod, record_.ns, record_.name};
  call.expected_uid = record_.uid;
  call.grace_seconds = 0;
  delete_pending_ = true;
  around_.client.submit(std::move(call), *this, kDeleteCall);
}

std::string PodActor::field_path(std::string_view container) const {
  if (container.empty() || !pod_) return {};
  const auto tree = pod_tree();
  for (const ContainerSpec& spec : containers_of(tree->root)) {
    if (spec.name() == container)
      return join({spec.init        ? "spec.initContainers{"
                   : spec.ephemeral ? "spec.ephemeralContainers{"
                                    : "spec.containers{",
                   container, "}"});
  }
  return {};
}

void PodActor::event(std::string_view reason,
                     const std::string& message,
                     std::string_view container) {
  if (pod_ && !record_.gone) around_.events.normal(*pod_, reason, message, field_path(container));
}

void PodActor::warn(std::string_view reason,
                    const std::string& message,
                    std::string_view container) {
  if (pod_ && !record_.gone) around_.events.warning(*pod_, reason, message, field_path(container));
}

void PodActor::on_answer(uint64_t token, Result<api::ObjectRef> answer) {
  const bool is_status = token == kStatusCall;
  (is_status ? status_pending_ : delete_pending_) = false;
  schedule();
  if (answer) {
    call_backoff_.reset();
    if (is_status) {
      done_patch_ = sent_patch_;
      done_version_ = *answer ? (*answer)->version() : 0;
    } else {
      delete_done_ = true;
    }
    return;
  }
  const Code code = answer.error().code;
  if (code == Code::kNotFound) return lose();
  if (code == Code::kConflict && is_status)
    call_backoff_.reset();  // the change that beat us comes by the feed
  call_not_before_ = around_.ports.clock.now() + call_backoff_.next();
  if (code == Code::kConflict) return;
  log_api_error("node: API request for a pod failed", answer.error(),
                {kv("pod", record_.ns + "/" + record_.name)});
}

}  // namespace coracle::node
