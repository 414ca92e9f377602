// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/static_pod/static_pods.h"

#include <algorithm>

#include "api/pod/pod_phase.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/log.h"
#include "json/merge.h"
#include "node/api/spec.h"

namespace coracle::node {

namespace {

PodName pod_name_of(const api::Object& pod) {
  return PodName(pod.ns(), pod.name());
}

}  // namespace

StaticPods::StaticPods(const Context& context, Options options, ProblemCallback on_problem)
    : context_(context),
      on_problem_(std::move(on_problem)),
      options_(std::move(options)),
      records_(context.disk, context.queues, options_.data_directory),
      mirrors_(context.client, context.clock, options_.source.node_name, *this),
      timer_(context.clock.timer(*this)) {
  for (auto& [name, record] : records_.read_all()) {
    wanted_.emplace(name, record.manifest);
    add(name, std::move(record));
  }
  if (!options_.source.directory.empty())
    watch_ = context_.files.watch(options_.source.directory, *this, port::WatchScope::kContents);
  take_scan(scan_static_manifests(context_.disk, options_.source, wanted_));
  api::for_each(context_.client.state(), api::kPod, {}, [this](const api::ObjectRef& pod) {
    if (is_mirror_of_node(*pod, options_.source.node_name)) mirrors_.check(pod_name_of(*pod));
  });
  subscription_ += context_.client.subscribe({this, &StaticPods::on_change});
}

// --- The state

api::ObjectRef StaticPods::static_pod(const PodName& name) const {
  const auto found = instances_.find(name);
  return found == instances_.end() ? api::ObjectRef() : found->second.pod;
}

bool StaticPods::hides(const api::Object& pod) const {
  return is_mirror_of_node(pod, options_.source.node_name) ||
         (!instances_.empty() && instances_.contains(pod_name_of(pod)));
}

api::ObjectRef StaticPods::get(const api::Kind& kind,
                               std::string_view ns,
                               std::string_view name) const {
  api::ObjectRef stored = context_.client.state().get(kind, ns, name);
  if (&kind != &api::kPod || (stored && !hides(*stored))) return stored;
  return static_pod(PodName(ns, name));
}

bool StaticPods::lacks(const api::Kind& kind, std::string_view ns, std::string_view name) const {
  const api::State& state = context_.client.state();
  if (&kind != &api::kPod) return state.lacks(kind, ns, name);
  return !get(kind, ns, name) && (state.lacks(kind, ns, name) || state.get(kind, ns, name));
}

void StaticPods::list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const {
  if (&kind != &api::kPod) return context_.client.state().list(kind, ns, visitor);
  struct Merge final : api::Visitor {
    Merge(const StaticPods& from, api::Visitor& to) : pods(from), out(to) {}
    bool visit(const api::ObjectRef& pod) override {
      if (pods.hides(*pod)) return true;
      while (goes_on && !rest.empty() && rest.back()->key() < pod->key())
        visit_static();
      return goes_on = goes_on && out.visit(pod);
    }
    void visit_static() {
      goes_on = out.visit(rest.back());
      rest.pop_back();
    }
    const StaticPods& pods;
    api::Visitor& out;
    std::vector<api::ObjectRef> rest;  // in reverse order
    bool goes_on = true;
  } merge(*this, visitor);
  for (auto at = instances_.rbegin(); at != instances_.rend(); ++at) {
    if (ns.empty() || at->first.first == ns) merge.rest.push_back(at->second.pod);
  }
  context_.client.state().list(kind, ns, merge);
  while (merge.goes_on && !merge.rest.empty())
    merge.visit_static();
}

std::string_view StaticPods::uid_behind(const api::Object& mirror) const {
  const std::string_view uid = mirrored_uid(mirror, options_.source.node_name);
  const api::ObjectRef pod = static_pod(pod_name_of(mirror));
  return pod && pod->uid() == uid ? uid : std::string_view();
}

void StaticPods::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (&object.kind() == &api::kPod && hides(object)) return mirrors_.check(pod_name_of(object));
  const bool is_own_node =
      &object.kind() == &api::kNode && object.name() == options_.source.node_name;
  if (is_own_node ? !change.before : &object.kind() == &api::kNamespace) mirrors_.retry_now();
  publish(change);
}

void StaticPods::publish(const api::Change& change) {
  feeds_.notify(change);
}

void StaticPods::on_mirror_refused(const std::string& message) {
  on_problem_("FailedCreateMirrorPod", message);
}

// --- Files

void StaticPods::on_files_changed() {
  scanning_.cancel();  // It may have seen a file half written.
  const auto scan = [&disk = context_.disk, source = options_.source, before = wanted_] {
    return scan_static_manifests(disk, source, before);
  };
  job_queue_->submit(scanning_,
                     port::make_job(port::IfCancelled::kSkip, scan,
                                    [this](StaticScan found) { take_scan(std::move(found)); }));
}

void StaticPods::take_scan(StaticScan scan) {
  for (const std::string& problem : scan.problems) {
    if (std::ranges::count(problems_, problem) == 0) on_problem_("InvalidStaticPod", problem);
  }
  problems_ = std::move(scan.problems);
  wanted_ = std::move(scan.manifests);
  reconcile();
}

std::string StaticPods::network_of(const StaticManifest& manifest) const {
  const bool needs_none =
      api::skim_value(manifest.pod, {"spec", "hostNetwork"}) == "true" &&
      api::skim(manifest.pod, {"spec", "dnsPolicy"}) != "ClusterFirstWithHostNet";
  return needs_none ? std::string() : options_.network;
}

bool StaticPods::is_outdated(const PodName& name, const StaticRecord& record) const {
  const auto wanted = wanted_.find(name);
  return wanted == wanted_.end() || wanted->second.hash != record.manifest.hash ||
         record.network != network_of(record.manifest);
}

// A successor is created when its predecessor is gone, so that the two never run at once.
void StaticPods::reconcile() {
  std::optional<Mono> next;
  for (auto& [name, instance] : instances_) {
    if (instance.pod->deleting()) continue;
    if (is_outdated(name, instance.record)) {
      restarts_.erase(name);
      begin_deletion(name, instance);
      continue;
    }
    if (const std::string& file = wanted_[name].file; file != instance.record.manifest.file) {
      instance.record.manifest.file = file;
      records_.write(instance.record);
    }
    const auto restart = restarts_.find(name);
    if (restart == restarts_.end()) continue;
    std::optional<Mono>& at = restart->second.at;
    if (at && *at <= context_.clock.now()) {
      at.reset();
      begin_deletion(name, instance);
    }
    if (at) next = std::min(next.value_or(*at), *at);
  }
  for (const auto& [name, manifest] : wanted_) {
    if (!instances_.contains(name)) create(name, manifest);
  }
  if (next) timer_->arm(*next);
}

void StaticPods::create(const PodName& name, const StaticManifest& manifest) {
  char uid[16];
  context_.random.fill(uid, sizeof uid);
  StaticRecord record{hex({uid, sizeof uid}), rfc3339(context_.clock.wall()), network_of(manifest),
                      manifest};
  LOG(kInfo, "node: starting a static Pod", kv("pod", join({name.first, "/", name.second})),
      kv("file", manifest.file));
  records_.write(record);
  add(name, std::move(record));
}

void StaticPods::add(const PodName& name, StaticRecord record) {
  json::Tree tree;
  const json::Node pod = *tree.parse(record.manifest.pod);
  const json::Node metadata = pod["metadata"];
  metadata.set("uid", record.uid);
  metadata.set("creationTimestamp", record.created);
  metadata["annotations"].set("kubernetes.io/config.hash", record.uid);
  metadata["annotations"].set("kubernetes.io/config.seen", record.created);
  api::kPod.prepare(pod, {});
  const api::ObjectRef stored = context_.client.state().get(api::kPod, name.first, name.second);
  const api::ObjectRef namesake = get(api::kPod, name.first, name.second);
  // A daemon that restarts must not take the Pod out of its Services.
  if (stored && mirrored_uid(*stored, options_.source.node_name) == record.uid) {
    json::Tree mirror_tree;
    const json::Node mirror = stored->parse(mirror_tree);
    if (!api::has_ended(mirror))
      pod.set("status", mirror["status"]).set("qosClass", qos_name(qos_of(pod)));
  }
  Instance& instance = instances_[name];
  instance.record = std::move(record);
  instance.pod = *api::seal(api::kPod, pod, ++last_version_);
  mirrors_.check(name);
  if (namesake) publish({api::ChangeType::kDeleted, version(), namesake, namesake});
  publish({api::ChangeType::kAdded, version(), {}, instance.pod});
}

void StaticPods::begin_deletion(const PodName& name, Instance& instance) {
  LOG(kInfo, "node: stopping a static Pod", kv("pod", join({name.first, "/", name.second})));
  records_.remove(instance.record.uid);
  json::Tree tree;
  const json::Node pod = instance.pod->parse(tree);
  const int64_t grace = grace_seconds(pod);
  pod["metadata"].set("deletionGracePeriodSeconds", grace);
  pod["metadata"].set("deletionTimestamp", rfc3339(context_.clock.wall() + seconds(grace)));
  store(name, instance, pod);
}

void StaticPods::store(const PodName& name, Instance& instance, json::Node pod) {
  const api::ObjectRef before =
      std::exchange(instance.pod, *api::seal(api::kPod, pod, ++last_version_));
  mirrors_.check(name);
  publish({api::ChangeType::kModified, version(), before, instance.pod});
}

// --- The node agent's requests

Handle StaticPods::submit(api::Call call, api::AnswerCallback done) {
  if (call.key.kind != &api::kPod || !is_static_uid(call.expected_uid))
    return context_.client.submit(std::move(call), std::move(done));
  calls_.push_back({std::move(call), std::move(done)});
  context_.clock.at_turn_end(*this);
  return calls_.back().done.handle();
}

// Callbacks may submit and cancel calls meanwhile.
void StaticPods::on_turn_end() {
  for (size_t i = 0; i < calls_.size(); ++i) {
    const api::Call call = std::move(calls_[i].call);
    Result<api::ObjectRef> answer = execute(call);
    calls_[i].done.complete(std::move(answer));
  }
  calls_.clear();
  reconcile();
}

Result<api::ObjectRef> StaticPods::execute(const api::Call& call) {
  const PodName name(call.key.ns, call.key.name);
  const auto found = instances_.find(name);
  if (found == instances_.end() || found->second.record.uid != call.expected_uid)
    return fail(Code::kNotFound, "the static Pod is gone");
  api::ObjectRef before = found->second.pod;
  if (call.verb == api::CallVerb::kDelete) {
    instances_.erase(found);
    mirrors_.check(name);
    publish({api::ChangeType::kDeleted, version(), before, before});
    if (const api::ObjectRef namesake = get(api::kPod, name.first, name.second);
        namesake && !wanted_.contains(name))
      publish({api::ChangeType::kAdded, version(), {}, namesake});
    return before;
  }
  if (call.verb != api::CallVerb::kMergePatch || call.subresource != api::Subresource::kStatus)
    return fail(Code::kMethodNotAllowed, "only the status of a static Pod can be changed");
  json::Tree patch_tree;
  const json::Node patch = TRY(patch_tree.parse(call.body));
  json::Tree tree;
  const json::Node pod = before->parse(tree);
  const bool had_ended = api::has_ended(pod);
  json::merge_patch(pod, patch);
  if (!had_ended && !before->deleting()) plan_restart(name, pod);
  store(name, found->second, pod);
  return found->second.pod;
}

// No controller replaces a static Pod that was rejected or evicted.
void StaticPods::plan_restart(const PodName& name, json::Node pod) {
  const RestartPolicy policy = restart_policy(pod);
  const bool has_failed = pod["status"]["phase"].string() == "Failed";
  if (!api::has_ended(pod) || policy == RestartPolicy::kNever ||
      (policy == RestartPolicy::kOnFailure && !has_failed) ||
      pod["status"]["reason"].string() == "DeadlineExceeded")
    return;
  Restart& restart = restarts_[name];
  restart.at = context_.clock.now() + restart.backoff.next();
}

}  // namespace coracle::node
