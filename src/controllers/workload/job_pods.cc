// SPDX-License-Identifier: GPL-2.0-or-later
// Pods of a Job that are to run (upstream manageJob, indexed_job_utils.go).
#include <algorithm>

#include "base/bytes.h"
#include "controllers/workload/job_run.h"
#include "controllers/workload/pod_limit.h"

namespace coracle::controllers {

namespace {

constexpr size_t kBurst = 500;  // upstream MaxPodCreateDeletePerSync

void add_index_variable(json::Node containers) {
  constexpr std::string_view kVariable = "JOB_COMPLETION_INDEX";
  for (const json::Node container : containers) {
    bool known = false;
    for (const json::Node variable : container["env"])
      known = known || variable["name"].string() == kVariable;
    if (known) continue;
    const json::Node variable = container.array("env").append_object();
    variable.set("name", kVariable);
    variable.object("valueFrom")
        .object("fieldRef")
        .set("fieldPath", std::string_view(join({"metadata.labels['", kJobIndex, "']"})));
  }
}

}  // namespace

// Of an Indexed Job: pods for no index of it, as completions were lowered, and all but one of those
// for the same.
bool JobRun::remove_strays() {
  IndexSet kept;
  size_t strays = 0;
  for (const Parsed* pod : active_) {
    const int64_t index = index_of(*pod);
    if (index >= 0 && !kept.contains(index))
      kept.add(index);
    else if (strays++ < kBurst)
      remove(*pod, false);
  }
  return strays > 0;
}

void JobRun::balance() {
  if (is_indexed() && remove_strays()) return;
  const int64_t parallelism = spec()["parallelism"].integer(1);
  const auto active = static_cast<int64_t>(active_.size());
  int64_t wanted = parallelism;
  if (spec()["completions"])
    wanted = std::min(parallelism,
                      std::max<int64_t>(0, completions() - succeeded() - failed_indexes_.size()));
  else if (succeeded() > 0)  // a work queue that is done: those that run may end
    wanted = std::min(active, parallelism);
  if (active > wanted) return remove_active(static_cast<size_t>(active - wanted), false);
  int64_t missing = wanted - active - (replaces_only_failed() ? terminating_ : 0);
  if (missing <= 0) return;
  missing = static_cast<int64_t>(
      creatable_pods(now_, job_, static_cast<size_t>(active), static_cast<size_t>(missing), plan_));
  plan_.refused = api::Note{job_.ref, true, "FailedCreate", "Error creating: ", {}};
  if (is_indexed()) return create_indexed(missing);
  if (const Duration rest = rest_after_failure(std::nullopt); rest.ns > 0) {
    look_again(plan_, rest);
    return;
  }
  for (int64_t i = 0; i < std::min<int64_t>(missing, kBurst); ++i)
    create_pod(std::nullopt);
}

void JobRun::create_indexed(int64_t missing) {
  IndexSet taken;
  for (const Parsed& pod : pods_) {
    const bool runs = is_active(pod.node) ||
                      (replaces_only_failed() && pod.ref->deleting() && !has_ended(pod.node));
    if (runs && index_of(pod) >= 0) taken.add(index_of(pod));
  }
  const bool each_rests = bool{spec()["backoffLimitPerIndex"]};
  const Duration rest = each_rests ? Duration{} : rest_after_failure(std::nullopt);
  if (rest.ns > 0) {
    look_again(plan_, rest);
    return;
  }
  int64_t left = std::min<int64_t>(missing, kBurst);
  for (int64_t index = 0; index < completions() && left > 0; ++index) {
    if (taken.contains(index) || completed_.contains(index) || failed_indexes_.contains(index))
      continue;
    --left;
    if (const Duration own = each_rests ? rest_after_failure(index) : Duration{}; own.ns > 0) {
      look_again(plan_, own);
      continue;
    }
    create_pod(index);
  }
}

int64_t JobRun::failures_of(int64_t index, std::string_view counter) const {
  int64_t failures = 0;
  for (const Parsed& pod : pods_) {
    if (index_of(pod) != index || !has_failed(pod)) continue;
    const auto own = match_policy(pod).action == "Ignore" ? kJobIndexIgnored : kJobIndexFailures;
    failures = std::max(failures, failures_before(pod, counter) + (own == counter ? 1 : 0));
  }
  return failures;
}

json::Node JobRun::write_pod(json::Tree& tree, std::optional<int64_t> index) const {
  const json::Node pod = new_pod(tree, *job_.ref, spec()["template"]);
  const json::Node metadata = pod["metadata"];
  metadata.array("finalizers").append(kJobFinalizer);
  if (!index) return pod;
  const std::string number = std::to_string(*index);
  const std::string_view base = job_.ref->name().substr(0, kNameBaseMax - number.size() - 2);
  metadata.set("generateName", join({base, "-", number, "-"}));
  metadata.object("annotations").set(kJobIndex, number);
  metadata.object("labels").set(kJobIndex, number);
  if (spec()["backoffLimitPerIndex"]) {
    const json::Node notes = metadata["annotations"];
    notes.set(kJobIndexFailures, std::to_string(failures_of(*index, kJobIndexFailures)));
    if (const int64_t ignored = failures_of(*index, kJobIndexIgnored); ignored > 0)
      notes.set(kJobIndexIgnored, std::to_string(ignored));
  }
  if (pod["spec"]["hostname"].string().empty())
    pod["spec"].set("hostname", join({job_.ref->name(), "-", number}));
  add_index_variable(pod["spec"]["containers"]);
  add_index_variable(pod["spec"]["initContainers"]);
  return pod;
}

void JobRun::create_pod(std::optional<int64_t> index) {
  json::Tree tree;
  const json::Node pod = write_pod(tree, index);
  std::string name = free_name(now_.state, api::kPod, *job_.ref, created_++);
  if (index) {
    constexpr size_t kSuffix = 5;
    const std::string_view base = pod["metadata"]["generateName"].string();
    name = join({base, std::string_view(name).substr(name.size() - kSuffix)});
  }
  pod["metadata"].set("name", name);
  plan_.add(create_call(api::kPod, pod),
            {job_.ref, false, "SuccessfulCreate", join({"Created pod: ", name}), {}});
}

void JobRun::remove_active(size_t surplus, bool counted) {
  std::vector<const Parsed*> ranked = active_;
  rank_for_deletion(ranked, {}, now_.wall);
  for (size_t i = 0; i < std::min(surplus, kBurst); ++i)
    remove(*ranked[i], counted);
}

// Pods that are counted keep their finalizer and end as failures; the others are let go of first,
// so that nobody takes their end for one.
void JobRun::remove(const Parsed& pod, bool counted) {
  plan_.refused = api::Note{job_.ref, true, "FailedDelete", "Error deleting: ", {}};
  if (!counted && has_finalizer(pod.node, kJobFinalizer))
    plan_.calls.push_back(release_job_pod(pod));
  plan_.add(delete_call(*pod.ref),
            {job_.ref, false, "SuccessfulDelete", join({"Deleted pod: ", pod.ref->name()}), {}});
}

}  // namespace coracle::controllers
