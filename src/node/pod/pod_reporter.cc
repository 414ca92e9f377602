// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_reporter.h"

#include <utility>

#include "api/network/attachments.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "node/api/status.h"

namespace coracle::node {

namespace {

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
  if (writer_.is_writing()) return;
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
  if (writer_.is_paused()) return;
  if (context_.now() < not_before) return context_.wake(not_before);
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.subresource = api::Subresource::kStatus;
  call.key = {&api::kPod, record_.ns, record_.name};
  call.body = patch;
  call.expected_uid = record_.uid;
  call.expected_version = context_.object->version();
  sent_patch_ = std::move(patch);
  status_paused_until_ = context_.now() + status_pause(record_);
  writer_.submit(std::move(call), {this, &PodReporter::on_status_answer});
}

void PodReporter::delete_object() {
  if (writer_.is_busy() || delete_done_) return;
  api::Call call;
  call.verb = api::CallVerb::kDelete;
  call.key = {&api::kPod, record_.ns, record_.name};
  call.expected_uid = record_.uid;
  call.grace_seconds = 0;
  writer_.submit(std::move(call), [this](const Result<api::ObjectRef>& answer) {
    delete_done_ = answer.has_value();
    note_answer(answer);
  });
}

void PodReporter::on_status_answer(const Result<api::ObjectRef>& answer) {
  note_answer(answer);
  if (answer) {
    done_patch_ = std::exchange(sent_patch_, {});
    done_version_ = *answer ? (*answer)->version() : 0;
    return;
  }
  const Code code = answer.error().code;
  // The back-off does not grow, because the version that has won arrives soon.
  if (code == Code::kConflict) writer_.continue_after({});
  // A policy, or the limit on the size of annotations, must not hold back the status.
  if (sends_networks_ && (code == Code::kInvalid || code == Code::kForbidden ||
                          code == Code::kBadRequest || code == Code::kTooLarge)) {
    networks_not_before_ = context_.now() + minutes(10);
    context_.warn("FailedNetworkStatus", shorten_message(answer.error().message));
  }
}

void PodReporter::note_answer(const Result<api::ObjectRef>& answer) {
  if (answer) return logged_failure_.reset();
  const Code code = answer.error().code;
  if (code == Code::kNotFound) {
    record_.gone = true;
    return context_.schedule();
  }
  if (code == Code::kConflict || std::exchange(logged_failure_, code) == code) return;
  log_api_error("node: API request for a pod failed", answer.error(),
                {kv("pod", record_.ns + "/" + record_.name)});
}

}  // namespace coracle::node
