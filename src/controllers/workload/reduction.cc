// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/workload/reduction.h"

#include <algorithm>

#include "api/pod/pod_phase.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/owners.h"
#include "controllers/skim.h"
#include "controllers/workload/job_run.h"

namespace coracle::controllers {
namespace {

constexpr size_t kReadsMax = 8192;

int64_t wanted_pods(const Parsed& owner) {
  const json::Node spec = owner.node["spec"];
  if (&owner.ref->kind() != &api::kJob) return spec["replicas"].integer(1);
  return spec["suspend"].boolean() ? 0 : spec["parallelism"].integer(1);
}

// A StatefulSet ends its Pods in order, which is irrelevant only for those that never ran.
bool is_unused_ordinal(const Parsed& set, const api::Object& pod) {
  const int64_t first = set.node["spec"]["ordinals"]["start"].integer();
  const int64_t ordinal =
      parse_signed(pod.name().substr(pod.name().rfind('-') + 1)).value_or(first);
  return api::node_of(pod).empty() && (ordinal < first || ordinal - first >= wanted_pods(set));
}

void release(const Parsed& owner, const api::ObjectRef& pod, api::Plan& plan) {
  if (&owner.ref->kind() == &api::kJob && contains(pod->text(), kJobFinalizer))
    plan.calls.push_back(release_job_pod(parse(pod)));
}

}  // namespace

api::Plan reduce_workload(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(*key.kind, key.ns, key.name);
  if (!object || key.kind == &api::kPod) return plan;
  const Parsed owner = parse(object);
  const bool is_stateful = key.kind == &api::kStatefulSet;
  const auto wanted = static_cast<size_t>(std::max<int64_t>(wanted_pods(owner), 0));
  // Each reduction follows a read of as many Pods as fit, so it deletes about half that number.
  const size_t batch = std::clamp<size_t>(now.memory->limit() / 8192, 256, kReadsMax / 4);
  std::vector<std::string> pending;
  std::vector<std::string> running;
  size_t active = 0;
  size_t reads = 0;
  const api::Key first{&api::kPod, key.ns, {}};
  api::for_each_related_key(
      now.state, api::related(api::Relation::kOwner, {object->uid()}), &first,
      [&](const api::Key& each) {
        if (each.kind != &api::kPod || each.ns != key.ns) return false;
        const api::ObjectRef pod = now.state.get(api::kPod, each.ns, each.name);
        json::Tree tree;
        if (!pod || !is_controlled_by(parse_head(*pod, tree), object->uid())) return true;
        if (pod->deleting()) {
          // The result of a Pod that has ended waits for a plan that can count it.
          if (!api::has_ended(*pod) || object->deleting() || is_finished_job(owner.node))
            release(owner, pod, plan);
        } else if (!api::has_ended(*pod) && (!is_stateful || is_unused_ordinal(owner, *pod))) {
          ++active;
          std::vector<std::string>& names =
              api::skim(pod->text(), {"status", "phase"}) == "Running" ? running : pending;
          if (names.size() < batch) names.push_back(each.name);
        }
        const bool has_enough = pending.size() == batch && active >= wanted + batch;
        return ++reads < kReadsMax && plan.calls.size() < batch && !has_enough;
      });
  if (object->deleting()) return plan;  // The garbage collector deletes its Pods, or orphans them.
  const size_t surplus = is_stateful ? active : active - std::min(active, wanted);
  pending.insert(pending.end(), running.begin(), running.end());
  pending.resize(std::min({surplus, pending.size(), batch}));
  for (const std::string& name : pending) {
    const api::ObjectRef pod = now.state.get(api::kPod, key.ns, name);
    release(owner, pod, plan);  // first, so that it does not count as failed
    plan.calls.push_back(delete_call(*pod));
  }
  return plan;
}

}  // namespace coracle::controllers
