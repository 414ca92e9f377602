// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod_intake.h"

#include <algorithm>

#include "api/pod/node_pods.h"
#include "api/pod/pod_phase.h"
#include "api/quarantine/quarantine.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/tooth.h"
#include "node/api/admission.h"

namespace coracle::node {

namespace {

constexpr size_t kArrivalsMax = 256;

bool has_name_of(const PodRecord& record, std::string_view ns, std::string_view name) {
  return record.name == name && record.ns == ns;
}

// As the scheduler counts: what is over or gone for the API has given its place away.
bool uses_node(const PodActor& pod) {
  const PodRecord& record = pod.record();
  if (!pod.object() || record.gone || record.phase >= Phase::kEnded ||
      record.reason == kPreemptedReason)
    return false;
  return !api::has_ended(*pod.object());
}

}  // namespace

// New ones find the place that the others leave.
void PodIntake::take_all() {
  size_t admitted = 0;
  for (const bool known : {true, false}) {
    api::for_each(node_.client.state(), api::kPod, {}, [&](const api::ObjectRef& pod) {
      if ((pods_.find(pod->uid()) != nullptr) != known) return;
      if (known || !pods_.is_ours(*pod) || ++admitted <= kArrivalsMax)
        take(pod);
      else
        enqueue(PodName(pod->ns(), pod->name()));
    });
  }
  if (!api::is_crowded(node_.client.state(), node_.options.node_name)) return;
  unlisted_after_ = api::Key{&api::kPod, {}, {}};
  enqueue_unlisted();
}

// The list of a crowded node may leave out the Pods that it has not started.
void PodIntake::enqueue_unlisted() {
  const api::Key after = *std::exchange(unlisted_after_, std::nullopt);
  size_t count = 0;
  api::for_each_related_key(node_.client.state(),
                            api::related(api::Relation::kPodOnNode, {node_.options.node_name}),
                            &after, [&](const api::Key& key) {
                              enqueue({key.ns, key.name});
                              if (++count == kArrivalsMax) unlisted_after_ = key;
                              return !unlisted_after_;
                            });
}

void PodIntake::take(const api::ObjectRef& pod) {
  PodActor* actor = pods_.find(pod->uid());
  if (actor != nullptr && actor->object() && actor->object()->version() == pod->version()) return;
  if (actor == nullptr) end_namesakes(*pod);
  if (actor == nullptr && !pods_.is_ours(*pod)) return;
  const api::ObjectWork work("kubelet", *pod);
  if (work.is_quarantined()) return;
  if (actor != nullptr) return actor->see(pod);
  if (dependencies_.gate.may_admit(*pod)) admit(pod);
}

// Admitting a Pod looks at all others, so many new ones are admitted in slices.
void PodIntake::take_changed(const api::ObjectRef& pod) {
  if (pods_.find(pod->uid()) != nullptr || !pods_.is_ours(*pod)) return take(pod);
  end_namesakes(*pod);
  enqueue(PodName(pod->ns(), pod->name()));
}

void PodIntake::enqueue(PodName name) {
  if (arrivals_.size() >= kArrivalsMax)
    late_arrivals_.insert(join({name.first, "/", name.second}));
  else if (std::ranges::count(arrivals_, name) == 0)
    arrivals_.push_back(std::move(name));
  dependencies_.context.steps.add(*this);
}

PodName PodIntake::next_arrival() {
  if (const PackedSet::Cursor late = late_arrivals_.lower_bound({})) {
    const size_t slash = (*late).find('/');
    const PodName& name =
        arrivals_.emplace_back((*late).substr(0, slash), (*late).substr(slash + 1));
    late_arrivals_.erase(join({name.first, "/", name.second}));
  }
  ASSERT(!arrivals_.empty());
  PodName name = std::move(arrivals_.front());
  arrivals_.pop_front();
  return name;
}

StepQueue::Cost PodIntake::step() {
  const PodName name = next_arrival();
  if (arrivals_.empty() && unlisted_after_) enqueue_unlisted();
  if (!arrivals_.empty()) dependencies_.context.steps.add(*this);
  if (const api::ObjectRef pod = node_.client.state().get(api::kPod, name.first, name.second))
    take(pod);
  return StepQueue::Cost::kHeavy;
}

void PodIntake::admit(const api::ObjectRef& pod) {
  json::Tree tree;
  const json::Node node = pod->parse(tree);
  const bool is_over = api::has_ended(node);
  if (is_over && !pod->deleting()) return;  // ended in the life of an agent whose directory is gone
  dependencies_.storage.remember_used_claims(node,
                                             node_.ports.queues.queue(port::QueueName::kPodFiles));
  PodRecord record = new_record(node, node_.ports.clock.wall());
  if (const auto started = parse_rfc3339(node["status"]["startTime"].string()))
    record.started = *started;
  if (is_over) {
    record.phase = Phase::kEnded;
    record.foreign = true;
  } else if (!node["status"]["startTime"]) {  // none is turned away later
    reject_unfit(*pod, node, record);
  }
  auto actor = std::make_unique<PodActor>(dependencies_, std::move(record));
  actor->see(pod);
  pods_.add(std::string(pod->uid()), std::move(actor));
}

void PodIntake::reject_unfit(const api::Object& pod, json::Node root, PodRecord& record) {
  Refusal refused = node_.options.has_foreign_server ? unsupported_fields(pod) : Refusal();
  if (refused.message.empty()) refused = {"Evicted", evictor_.refusal(root)};
  if (refused.message.empty()) {
    Neighbours neighbours{{}, node_.options.pods_max};
    for (const auto& [uid, actor] : pods_.all()) {
      if (uses_node(*actor)) neighbours.pods.push_back(actor->object());
    }
    const api::ObjectRef node = node_.client.state().get(api::kNode, {}, node_.options.node_name);
    json::Tree tree;
    refused = refusal(pod, node ? node->parse(tree) : json::Node(), neighbours);
  }
  for (const std::string& uid : refused.victims)
    pods_.find(uid)->preempt();
  record.preempted = std::move(refused.victims);
  if (refused.message.empty()) return;
  record.failed = true;
  record.reason = refused.reason;
  record.is_rejected = true;
  record.message = "Pod was rejected: " + refused.message;
  node_.events.warning(pod, record.reason, refused.message);
}

// A name has one Pod at a time, on whichever node. An unconfirmed state may still be replaying the
// predecessors of a Pod that runs here.
void PodIntake::end_namesakes(const api::Object& pod) {
  if (!node_.is_confirmed || bites(Tooth::kPodsKeyedByName)) return;
  for (const auto& [uid, actor] : pods_.all()) {
    if (uid != pod.uid() && has_name_of(actor->record(), pod.ns(), pod.name())) actor->lose();
  }
}

void PodIntake::end_deleted(const api::Object& pod) {
  if (bites(Tooth::kPodsKeyedByName) && node_.client.state().get(api::kPod, pod.ns(), pod.name()))
    return;
  PodActor* actor = pods_.find(pod.uid());
  if (actor != nullptr) actor->lose();
  // A Pod that could not be read is deleted without its UID.
  if (node_.client.state().lacks(api::kPod, pod.ns(), pod.name())) end_namesakes(pod);
}

void PodIntake::on_state_confirmed() {
  ASSERT(node_.is_confirmed);
  const api::State& state = node_.client.state();
  for (const auto& [uid, actor] : pods_.all()) {
    const PodRecord& record = actor->record();
    const api::ObjectRef pod = state.get(api::kPod, record.ns, record.name);
    if (pod ? pod->uid() != uid : state.lacks(api::kPod, record.ns, record.name)) actor->lose();
    actor->state_confirmed();
  }
  take_all();
  forget_absent_pods();
}

void PodIntake::forget_absent_pods() {
  if (!node_.is_confirmed) return;
  const std::vector<std::string> uids(dependencies_.running.uids().begin(),
                                      dependencies_.running.uids().end());
  for (const std::string& uid : uids) {
    if (pods_.find(uid) == nullptr) dependencies_.running.remove(uid);
  }
}

}  // namespace coracle::node
