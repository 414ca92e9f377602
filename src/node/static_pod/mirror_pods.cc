// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/static_pod/mirror_pods.h"

#include "api/pod/pod_phase.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "node/api/status.h"

namespace coracle::node {

namespace {

std::string mirror_body(json::Node pod, const api::Object& node) {
  const json::Node metadata = pod["metadata"];
  metadata.object("annotations").set(kMirrorAnnotation, metadata["uid"].string());
  for (const char* field : {"uid", "resourceVersion", "creationTimestamp"})
    metadata.remove(field);
  const json::Node owner = metadata.array("ownerReferences").append_object();
  owner.set("apiVersion", "v1");
  owner.set("kind", "Node");
  owner.set("name", node.name());
  owner.set("uid", node.uid());
  owner.set("controller", true);
  pod["spec"].remove("priority");  // admission computes it
  pod.remove("status");
  return json::write(pod);
}

// Admission may have given the mirror another QoS class, and controllers add conditions to it.
std::string mirror_status_patch(json::Node mirror, json::Node pod) {
  const json::Node stored = mirror["status"];
  const json::Node wanted = pod["status"];
  wanted.set("qosClass", stored["qosClass"]);
  for (const json::Node condition : stored["conditions"]) {
    const std::string_view type = condition["type"].string();
    bool is_own = false;
    for (const json::Node own : wanted["conditions"])
      is_own = is_own || own["type"].string() == type;
    if (!is_own) wanted.array("conditions").append(condition);
  }
  return status_patch(stored, wanted);
}

}  // namespace

bool is_mirror_of_node(const api::Object& pod, std::string_view node) {
  return api::node_of(pod) == node &&
         !api::skim_value(pod.text(), {"metadata", "annotations", kMirrorAnnotation}).empty();
}

std::string_view mirrored_uid(const api::Object& pod, std::string_view node) {
  if (api::node_of(pod) != node) return {};
  return api::skim(pod.text(), {"metadata", "annotations", kMirrorAnnotation});
}

MirrorPods::MirrorPods(api::Client& client,
                       port::Clock& clock,
                       std::string node_name,
                       Source& source)
    : client_(client),
      clock_(clock),
      node_name_(std::move(node_name)),
      source_(source) {}

MirrorPods::Entry::Entry(MirrorPods& owner, const PodName& name)
    : writer(owner.client_, owner.clock_, {{milliseconds(100), seconds(10)}}, [&owner, name] {
        owner.reconcile(name);
      }) {}

void MirrorPods::check(const PodName& name) {
  std::erase_if(entries_, [this](const auto& each) {
    return !each.second.is_due && !each.second.writer.is_writing() &&
           !source_.static_pod(each.first);
  });
  Entry& entry = entries_.try_emplace(name, *this, name).first->second;
  entry.is_due = true;
  entry.writer.schedule();
}

void MirrorPods::retry_now() {
  for (auto& [name, entry] : entries_) {
    if (entry.is_due) entry.writer.schedule_now();
  }
}

void MirrorPods::reconcile(const PodName& name) {
  Entry& entry = entries_.at(name);
  if (!std::exchange(entry.is_due, false)) return;
  if (std::optional<api::Call> call = next_call(name, entry))
    entry.writer.submit(std::move(*call), [this, name](const Result<api::ObjectRef>& answer) {
      on_answer(name, answer);
    });
}

std::optional<api::Call> MirrorPods::next_call(const PodName& name, Entry& entry) {
  const api::ObjectRef local = source_.static_pod(name);
  const api::ObjectRef stored = client_.state().get(api::kPod, name.first, name.second);
  json::Tree local_tree;
  const json::Node pod = local ? local->parse(local_tree) : json::Node();
  api::Call call;
  call.key = {&api::kPod, name.first, name.second};
  if (!stored) {
    if (!local || local->deleting()) return std::nullopt;
    const api::ObjectRef node = client_.state().get(api::kNode, {}, node_name_);
    entry.is_due = !node;  // until retry_now()
    if (!node) return std::nullopt;
    call.body = mirror_body(pod, *node);
    return call;
  }
  if (!is_mirror_of_node(*stored, node_name_)) {
    if (local) refuse(name, entry, "another Pod has that name");
    return std::nullopt;
  }
  json::Tree stored_tree;
  const json::Node mirror = stored->parse(stored_tree);
  call.expected_uid = stored->uid();
  const bool is_current = local && mirrored_uid(*stored, node_name_) == local->uid() &&
                          (!api::has_ended(mirror) || api::has_ended(pod)) &&
                          (!stored->deleting() || local->deleting());
  if (!is_current || (local->deleting() && !stored->deleting())) {
    // Only a finalizer keeps it then.
    if (mirror["metadata"]["deletionGracePeriodSeconds"].integer(1) == 0) return std::nullopt;
    call.verb = api::CallVerb::kDelete;
    // kubectl waits until it sees no Pod of that name, and would miss too short a gap.
    if (local && !local->deleting() && stored->deleting()) entry.is_deleted_by_user = true;
    call.grace_seconds = is_current ? pod["metadata"]["deletionGracePeriodSeconds"].integer() : 0;
    return call;
  }
  if (!pod["status"]["startTime"]) return std::nullopt;  // the node agent has not reported yet
  call.body = mirror_status_patch(mirror, pod);
  // A server that does not keep a field as it was sent must not be asked again and again.
  if (call.body.empty() || (call.body == entry.patch && stored->version() == entry.patched_version))
    return std::nullopt;
  entry.patch = call.body;
  call.verb = api::CallVerb::kMergePatch;
  call.subresource = api::Subresource::kStatus;
  call.expected_version = stored->version();
  return call;
}

// After a success the watch shows the result, and calls check().
void MirrorPods::on_answer(const PodName& name, const Result<api::ObjectRef>& answer) {
  Entry& entry = entries_.at(name);
  entry.patched_version = answer && *answer ? (*answer)->version() : 0;
  if (std::exchange(entry.is_deleted_by_user, false)) entry.writer.pause(seconds(1));
  if (answer) {
    entry.refusal_backoff.reset();
    return entry.refusal.clear();
  }
  entry.is_due = true;
  const Code code = answer.error().code;
  const bool is_refusal = code == Code::kForbidden || code == Code::kInvalid ||
                          code == Code::kBadRequest || code == Code::kNotFound;
  if (!is_refusal) return;
  entry.writer.pause(entry.refusal_backoff.next());
  // A new cluster refuses it for a moment, until it has its namespaces.
  if (entry.refusal_backoff.delay() >= seconds(1)) refuse(name, entry, answer.error().message);
}

void MirrorPods::refuse(const PodName& name, Entry& entry, std::string_view why) {
  if (entry.refusal == why) return;
  entry.refusal = why;
  source_.on_mirror_refused(
      join({"cannot write the mirror Pod ", name.first, "/", name.second, ": ", why}));
}

}  // namespace coracle::node
