// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_reporter.h"

#include <algorithm>
#include <utility>

#include "api/network/attachments.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "node/api/status.h"

namespace coracle::node {

namespace {

constexpr uint64_t kStatusCall = 1;
constexpr uint64_t kDeleteCall = 2;

// Each container's start changes the status, and each write costs the size of the whole Pod. A Pod
// with many containers therefore pauses between its writes, so that their number does not grow too.
Duration status_pause(const PodRecord& record) {
  constexpr size_t kFewContainers = 8;
  if (record.containers.size() <= kFewContainers) return {};
  return milliseconds(50 * static_cast<int64_t>(record.containers.size() - kFewContainers));
}

// Its tree is freed before the write, which a server processes within the same call.
std::string wanted_patch(const StatusContext& context) {
  json::Tree tree;
  return status_patch(context.pod["status"], make_status(tree, context));
}

// The annotation goes with the status, which saves a write.
void add_network_status(std::string& patch, const std::string& value) {
  json::Tree tree;
  const json::Node root = tree.parse(patch) ? tree.root() : tree.make_object();
  const json::Node annotations = root.object("metadata").object("annotations");
  if (value.empty())
    annotations.set_null(api::kNetworkStatusAnnotation);
  else
    annotations.set(api::kNetworkStatusAnnotation, value);
  patch = json::write(root);
}

}  // namespace

void PodReporter::write_status(json::Node pod, Mono not_before) {
  if (record_.foreign) {
    if (!std::exchange(record_.final_stored, true)) context_.schedule();
    return;
  }
  if (status_pending_) return;
  if (context_.now() < status_paused_until_ && record_.phase < Phase::kStopping)
    return context_.wake(status_paused_until_);
  std::string patch = wanted_patch({pod, record_, node_.ports.clock.wall(), node_.node_ip});
  const std::optional<std::string> networks = interfaces_.changed_status(pod);
  sends_networks_ = networks && context_.now() >= networks_not_before_;
  if (networks && sends_networks_) add_network_status(patch, *networks);
  if (networks && !sends_networks_) context_.wake(networks_not_before_);
  // A server that does not keep a field as it was sent must not be asked again and again.
  const bool stored =
      patch.empty() || (patch == done_patch_ && context_.object->version() == done_version_);
  if (stored) {
    const bool was_final = record_.final_stored;
    record_.final_stored = record_.phase == Phase::kEnded;
    if (record_.final_stored && !was_final) context_.schedule();
    return;
  }
  const Mono earliest = std::max(not_before, call_not_before_);
  if (context_.now() < earliest) return context_.wake(earliest);
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.subresource = api::Subresource::kStatus;
  call.key = {&api::kPod, record_.ns, record_.name};
  call.body = patch;
  call.expected_uid = record_.uid;
  call.expected_version = context_.object->version();
  sent_patch_ = std::move(patch);
  status_pending_ = true;
  status_paused_until_ = context_.now() + status_pause(record_);
  calls_ += node_.client.submit(std::move(call), [this](Result<api::ObjectRef> answer) {
    on_answer(kStatusCall, std::move(answer));
  });
}

void PodReporter::delete_object() {
  if (delete_pending_ || delete_done_) return;
  if (context_.now() < call_not_before_) return context_.wake(call_not_before_);
  api::Call call;
  call.verb = api::CallVerb::kDelete;
  call.key = {&api::kPod, record_.ns, record_.name};
  call.expected_uid = record_.uid;
  call.grace_seconds = 0;
  delete_pending_ = true;
  calls_ += node_.client.submit(std::move(call), [this](Result<api::ObjectRef> answer) {
    on_answer(kDeleteCall, std::move(answer));
  });
}

void PodReporter::on_answer(uint64_t token, Result<api::ObjectRef> answer) {
  const bool is_status = token == kStatusCall;
  (is_status ? status_pending_ : delete_pending_) = false;
  context_.schedule();
  if (answer) {
    call_backoff_.reset();
    logged_failure_.reset();
    if (is_status) {
      done_patch_ = std::exchange(sent_patch_, {});
      done_version_ = *answer ? (*answer)->version() : 0;
    } else {
      delete_done_ = true;
    }
    return;
  }
  const Code code = answer.error().code;
  if (code == Code::kNotFound) {
    record_.gone = true;
    return;
  }
  // A policy, or the limit on the size of annotations, must not hold back the status.
  if (is_status && sends_networks_ &&
      (code == Code::kInvalid || code == Code::kForbidden || code == Code::kBadRequest ||
       code == Code::kTooLarge)) {
    networks_not_before_ = context_.now() + minutes(10);
    context_.warn("FailedNetworkStatus", shorten_message(answer.error().message));
  }
  if (code == Code::kConflict && is_status)
    call_backoff_.reset();  // the change that beat us comes by the feed
  call_not_before_ = context_.now() + call_backoff_.next();
  if (code == Code::kConflict || std::exchange(logged_failure_, code) == code) return;
  log_api_error("node: API request for a pod failed", answer.error(),
                {kv("pod", record_.ns + "/" + record_.name)});
}

}  // namespace coracle::node
