// SPDX-License-Identifier: GPL-2.0-or-later
// ReplicaSet and ReplicationController: keep the wanted number of pods (upstream
// pkg/controller/replicaset/replica_set.go, syncReplicaSet, which serves both).
#include <algorithm>
#include <set>

#include "base/backoff.h"
#include "base/bytes.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/pods.h"
#include "controllers/read_ahead.h"
#include "controllers/rows.h"
#include "controllers/workload/pod_limit.h"
#include "controllers/workload/reduction.h"

namespace coracle::controllers {

namespace {

constexpr std::string_view kReplicaFailure = "ReplicaFailure";
constexpr size_t kBurst = 500;  // upstream BurstReplicas: pods made or deleted in one plan

api::Call create_pod(const Parsed& set, std::string_view name) {
  json::Tree tree;
  const json::Node pod = new_pod(tree, *set.ref, set.node["spec"]["template"]);
  pod["metadata"].set("name", name);
  return create_call(api::kPod, pod);
}

// Its node has ended it, with a reason, before any container started.
bool was_rejected(json::Node status) {
  if (status["phase"].string() != "Failed" || status["reason"].string().empty()) return false;
  for (const char* list : {"initContainerStatuses", "containerStatuses"}) {
    for (const json::Node container : status[list]) {
      if (container["containerID"]) return false;
    }
  }
  return true;
}

// What a node refused (it is full, or the port is taken) it will refuse again, and it has no flash
// for thousands of pods. Twice as long after every time; those of one second are one time.
Duration rest_after_rejection(const Now& now, const std::vector<Parsed>& pods) {
  constexpr Duration kForgotten = minutes(30);
  constexpr Backoff kBackoff(seconds(1), seconds(512));
  std::set<std::string, std::less<>> times;
  Duration last = kForgotten;
  for (const Parsed& pod : pods) {
    const json::Node status = pod.node["status"];
    if (!was_rejected(status)) continue;
    const Duration since = now.ages.since(*pod.ref, status["startTime"]);
    if (since < kForgotten) times.emplace(status["startTime"].string());
    last = std::min(last, since);
  }
  if (times.empty()) return {};
  return kBackoff.after(static_cast<int64_t>(times.size())) - last;
}

void create_missing(const Now& now, const Parsed& set, size_t missing, api::Plan& plan) {
  const size_t count = std::min(missing, kBurst);
  plan.slow_start = true;
  plan.refused = api::Note{set.ref, true, "FailedCreate", "Error creating: "};
  for (size_t i = 0; i < count; ++i) {
    std::string name = free_name(now.state, api::kPod, *set.ref, i);
    api::Note note{set.ref, false, "SuccessfulCreate", join({"Created pod: ", name})};
    plan.add(create_pod(set, name), std::move(note));
  }
}

// The other ReplicaSets that the same Deployment controls.
std::vector<Parsed> siblings_of(const Now& now, const Parsed& set) {
  const std::string_view parent = controller_of(set.node)["uid"].string();
  if (parent.empty()) return {};
  std::vector<Parsed> siblings = controlled_by(now, api::kReplicaSet, set.ref->ns(), parent);
  std::erase_if(siblings, [&](const Parsed& each) { return each.ref->uid() == set.ref->uid(); });
  return siblings;
}

// Active pods a node, of this set and of its siblings.
Crowding count_family(const Now& now, const Parsed& set, const std::vector<Parsed>& active) {
  Crowding crowding;
  const auto add = [&](const std::vector<Parsed>& pods) {
    for (const Parsed& pod : pods)
      if (is_active(pod.node)) ++crowding[std::string(pod.node["spec"]["nodeName"].string())];
  };
  add(active);
  for (const Parsed& sibling : siblings_of(now, set))
    add(controlled_pods(now, *sibling.ref));
  return crowding;
}

void delete_surplus(const Now& now,
                    const Parsed& set,
                    const std::vector<Parsed>& active,
                    size_t surplus,
                    api::Plan& plan) {
  std::vector<const Parsed*> ranked;
  ranked.reserve(active.size());
  for (const Parsed& pod : active)
    ranked.push_back(&pod);
  if (surplus < active.size()) rank_for_deletion(ranked, count_family(now, set, active), now.wall);
  const size_t count = std::min(surplus, kBurst);
  plan.refused = api::Note{set.ref, true, "FailedDelete", "Error deleting: "};
  for (size_t i = 0; i < count; ++i) {
    const api::Object& pod = *ranked[i]->ref;
    plan.add(delete_call(pod),
             {set.ref, false, "SuccessfulDelete", join({"Deleted pod: ", pod.name()})});
  }
}

struct Counts {
  int64_t replicas = 0;
  int64_t fully_labeled = 0;
  int64_t ready = 0;
  int64_t available = 0;
  int64_t terminating = 0;
  Duration next_available = {};  // when the next ready pod becomes available; 0: none waits
};

bool has_all(json::Node labels, json::Node wanted) {
  for (const json::Node label : wanted) {
    if (labels[label.key()].string() != label.string() || !labels[label.key()]) return false;
  }
  return true;
}

Counts count(const Now& now, const Parsed& set, const std::vector<Parsed>& active) {
  Counts counts;
  const int64_t min_ready = set.node["spec"]["minReadySeconds"].integer();
  const json::Node wanted = set.node["spec"]["template"]["metadata"]["labels"];
  counts.replicas = static_cast<int64_t>(active.size());
  for (const Parsed& pod : active) {
    if (has_all(pod.node["metadata"]["labels"], wanted)) ++counts.fully_labeled;
    if (!is_ready(pod.node)) continue;
    ++counts.ready;
    const Duration wait = until_available(now, pod, min_ready);
    if (wait.ns <= 0)
      ++counts.available;
    else if (counts.next_available.ns == 0 || wait < counts.next_available)
      counts.next_available = wait;
  }
  return counts;
}

// Says why pods cannot be made or deleted, as long as that is so (upstream calculateStatus).
void judge_failure(const Now& now, json::Node status, int64_t missing) {
  if (now.refusal == nullptr || missing == 0) {
    remove_condition(status, kReplicaFailure);
  } else if (!find_condition(status, kReplicaFailure)) {
    replace_condition(status,
                      {kReplicaFailure, "True", missing > 0 ? "FailedCreate" : "FailedDelete",
                       now.refusal->message},
                      now.wall, UpdateTime::kAbsent);
  }
}

void update_status(const Now& now, const Parsed& set, const Counts& counts, api::Plan& plan) {
  const Parsed next = parse(set.ref);
  const json::Node status = next.node.object("status");
  status.set("replicas", counts.replicas);
  set_or_drop(status, "fullyLabeledReplicas", counts.fully_labeled);
  set_or_drop(status, "readyReplicas", counts.ready);
  set_or_drop(status, "availableReplicas", counts.available);
  if (&set.ref->kind() == &api::kReplicaSet) status.set("terminatingReplicas", counts.terminating);
  status.set("observedGeneration", set.node["metadata"]["generation"].integer());
  const int64_t wanted = set.node["spec"]["replicas"].integer(1);
  judge_failure(now, status, set.ref->deleting() ? 0 : wanted - counts.replicas);
  if (!json::equal(status, set.node["status"]))
    plan.calls.push_back(update_call(next, api::Subresource::kStatus));
}

// One that has ended is of no use, and would go with the set.
bool may_adopt(const api::Object&, const api::Object& pod) {
  return !says_ended(pod);
}

Result<api::Plan> plan_replicas(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(*key.kind, key.ns, key.name);
  if (!object) return plan;
  const Parsed set = parse(object);
  const auto selector = api::LabelSelector::from_object(set.node["spec"]["selector"]);
  std::vector<Parsed> owned = claim(now, api::kPod, set, selector, plan, {.may_adopt = may_adopt});
  if (!plan.calls.empty()) return plan;  // adoptions first: the next plan counts them
  const Duration rest = rest_after_rejection(now, owned);
  std::vector<Parsed> active;
  int64_t terminating = 0;
  for (Parsed& pod : owned) {
    if (is_active(pod.node))
      active.push_back(std::move(pod));
    else if (pod.ref->deleting() && !has_ended(pod.node))
      ++terminating;
  }
  Counts counts = count(now, set, active);
  counts.terminating = terminating;
  // The status goes first: what is refused below must not keep it from being written.
  update_status(now, set, counts, plan);
  const auto wanted =
      static_cast<size_t>(std::max<int64_t>(0, set.node["spec"]["replicas"].integer(1)));
  if (!object->deleting()) {
    if (active.size() < wanted && rest.ns > 0)
      plan.again_after = rest;
    else if (active.size() < wanted)
      create_missing(now, set,
                     creatable_pods(now, set, active.size(), wanted - active.size(), plan), plan);
    else if (active.size() > wanted)
      delete_surplus(now, set, active, active.size() - wanted, plan);
  }
  if (counts.next_available.ns > 0) {
    const Duration wait = counts.next_available + milliseconds(10);
    look_again(plan, wait);
  }
  return plan;
}

// A set that may have to choose among its Pods needs those of its siblings, too.
void read_replicas(const Now& now, const api::Key& key, ReadAhead& pods) {
  const api::ObjectRef object = now.state.get(*key.kind, key.ns, key.name);
  if (!object) return;
  pods.add_controlled(now.state, *object);
  const Parsed set = parse(object);
  const int64_t wanted = set.node["spec"]["replicas"].integer(1);
  const int64_t active = set.node["status"]["replicas"].integer();  // as the last plan counted
  if (wanted == 0 || active <= wanted) return;
  for (const Parsed& sibling : siblings_of(now, set))
    pods.add_controlled(now.state, *sibling.ref);
}

// Sets are large: that one of a thousand pods was bound is no reason to read all of them.
template <const api::Kind& kOwners>
void wake_counting(const News& change, const api::State& state, Keys& keys) {
  Keys owners;
  wake_controller<kOwners>(change, state, owners);
  if (!owners.empty() && change.concerns_counters()) keys.merge(owners);
}

constexpr Watch kWatches[] = {
    {&api::kReplicaSet, wake_itself},
    {&api::kPod, wake_counting<api::kReplicaSet>},
    {&api::kPod, wake_adopters<api::kReplicaSet>},
};

constexpr Watch kOldWatches[] = {
    {&api::kReplicationController, wake_itself},
    {&api::kPod, wake_counting<api::kReplicationController>},
    {&api::kPod, wake_adopters<api::kReplicationController>},
};

}  // namespace

const Controller kReplicaSetController{"replicaset-controller", kWatches, plan_replicas,  nullptr,
                                       read_replicas,           false,    reduce_workload};
const Controller kReplicationControllerController{
    "replication-controller", kOldWatches, plan_replicas, nullptr, read_replicas, false,
    reduce_workload};

}  // namespace coracle::controllers
