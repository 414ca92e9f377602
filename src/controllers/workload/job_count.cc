// SPDX-License-Identifier: GPL-2.0-or-later
// Pods of a Job that have ended: each counted once (upstream trackJobStatusAndRemoveFinalizers),
// judged by podFailurePolicy (pod_failure_policy.go), and how long to rest after failures
// (backoff_utils.go).
#include <algorithm>

#include "base/backoff.h"
#include "base/bytes.h"
#include "controllers/workload/job_run.h"

namespace coracle::controllers {

namespace {

constexpr size_t kUncountedMax = 500;  // upstream MaxUncountedPods
constexpr Duration kFirstRest = seconds(10);
constexpr Duration kLastRest = seconds(600);

// A time that is yet to come was told by a clock that was wrong, or is: it says nothing.
std::optional<Wall> past(std::optional<Wall> at, Wall now) {
  return at && *at <= now ? at : std::nullopt;
}

std::optional<Wall> past(json::Node at, Wall now) {
  return past(parse_rfc3339(at.string()), now);
}

std::optional<Wall> deletion_of(json::Node metadata) {
  const auto due = parse_rfc3339(metadata["deletionTimestamp"].string());
  if (!due) return due;
  return *due + seconds(-metadata["deletionGracePeriodSeconds"].integer());
}

std::optional<Wall> end_of(json::Node pod, Wall now) {
  std::optional<Wall> last;
  for (const json::Node container : pod["status"]["containerStatuses"]) {
    const auto at = past(container["state"]["terminated"]["finishedAt"], now);
    if (at && (!last || *last < *at)) last = at;
  }
  if (last) return last;
  if (const auto at = past(deletion_of(pod["metadata"]), now)) return at;
  if (const auto at = past(find_condition(pod["status"], "Ready")["lastTransitionTime"], now))
    return at;
  return past(pod["metadata"]["creationTimestamp"], now);
}

bool is_listed(json::Node values, int64_t value) {
  for (const json::Node each : values) {
    if (each.integer() == value) return true;
  }
  return false;
}

}  // namespace

int64_t JobRun::index_of(const Parsed& pod) const {
  const auto index = parse_unsigned(pod.node["metadata"]["annotations"][kJobIndex].string());
  if (!index || static_cast<int64_t>(*index) >= completions() || *index > INT32_MAX) return -1;
  return static_cast<int64_t>(*index);
}

// A pod that is being deleted counts as failed at once, unless it is to be replaced only when it
// has ended. One that never got a node has nobody who would say so.
bool JobRun::has_failed(const Parsed& pod) const {
  const std::string_view phase = pod.node["status"]["phase"].string();
  if (phase == "Failed") return true;
  const bool will_end = replaces_only_failed() && !pod.node["spec"]["nodeName"].string().empty();
  return pod.ref->deleting() && phase != "Succeeded" && !will_end;
}

void JobRun::count() {
  settle_uncounted();
  for (const Parsed& pod : pods_) {
    if (is_active(pod.node)) active_.push_back(&pod);
    if (pod.ref->deleting() && !has_ended(pod.node)) ++terminating_;
    if (has_finalizer(pod.node, kJobFinalizer)) count_pod(pod);
  }
}

// Those whose finalizer is gone become part of the counters.
void JobRun::settle_uncounted() {
  Uids held;
  for (const Parsed& pod : pods_) {
    if (has_finalizer(pod.node, kJobFinalizer)) held.emplace(pod.ref->uid());
  }
  const auto settle = [&](std::string_view list, std::string_view counter, Uids& left) {
    int64_t settled = 0;
    for (const json::Node uid : status_["uncountedTerminatedPods"][list]) {
      if (held.contains(uid.string()))
        left.emplace(uid.string());
      else
        ++settled;
    }
    set_or_drop(status_, counter, status_[counter].integer() + settled);
  };
  settle("succeeded", "succeeded", uncounted_succeeded_);
  settle("failed", "failed", uncounted_failed_);
}

void JobRun::count_pod(const Parsed& pod) {
  const bool known =
      uncounted_succeeded_.contains(pod.ref->uid()) || uncounted_failed_.contains(pod.ref->uid());
  if (to_release_.size() >= kUncountedMax) return;
  const bool well = pod.node["status"]["phase"].string() == "Succeeded";
  // A Job that is being deleted waits for the end of none.
  if (known || well || has_failed(pod) || job_.ref->deleting()) to_release_.push_back(&pod);
  if (known) return;
  if (well)
    count_success(pod);
  else if (has_failed(pod))
    count_failure(pod);
}

void JobRun::count_success(const Parsed& pod) {
  if (!is_indexed())
    uncounted_succeeded_.emplace(pod.ref->uid());
  else if (const int64_t index = index_of(pod); index >= 0)
    completed_.add(index);
}

void JobRun::count_failure(const Parsed& pod) {
  const int64_t index = is_indexed() ? index_of(pod) : -1;
  if (is_indexed() && index < 0) return;
  // Those that the Job ended itself are no failures of one that succeeded, and fail no index.
  const std::optional<Verdict> standing = standing_verdict();
  if (standing && standing->success) return;
  const Match match = match_policy(pod);
  if (match.action == "Ignore") return;
  if (match.action == "FailJob" && !verdict_) verdict_ = fail_by(match, pod);
  uncounted_failed_.emplace(pod.ref->uid());
  const json::Node limit = spec()["backoffLimitPerIndex"];
  if (!limit || standing || completed_.contains(index)) return;
  if (match.action == "FailIndex" || failures_before(pod, kJobIndexFailures) >= limit.integer())
    failed_indexes_.add(index);
}

int64_t JobRun::failures_before(const Parsed& pod, std::string_view counter) {
  const auto before = parse_unsigned(pod.node["metadata"]["annotations"][counter].string());
  return static_cast<int64_t>(before.value_or(0));
}

// The last failed pod of an index tells how often it failed: it stays until another runs instead.
void JobRun::hold_failures() {
  if (verdict_ || job_.ref->deleting() || !spec()["backoffLimitPerIndex"]) return;
  IndexSet settled;
  for (const Parsed* pod : active_) {
    if (const int64_t index = index_of(*pod); index >= 0) settled.add(index);
  }
  std::erase_if(to_release_, [&](const Parsed* pod) {
    const int64_t index = index_of(*pod);
    return index >= 0 && has_failed(*pod) && !settled.contains(index) &&
           !completed_.contains(index) && !failed_indexes_.contains(index);
  });
}

// The first rule that matches; no action: none, the failure counts.
JobRun::Match JobRun::match_policy(const Parsed& pod) const {
  Match match;
  if (pod.node["status"]["phase"].string() != "Failed") return match;
  for (const json::Node rule : spec()["podFailurePolicy"]["rules"]) {
    if (rule_matches(rule, pod.node, match)) {
      match.action = rule["action"].string();
      return match;
    }
    ++match.rule;
  }
  return match;
}

JobRun::Verdict JobRun::fail_by(const Match& match, const Parsed& pod) {
  const std::string subject =
      match.container.empty() ? "Pod " : join({"Container ", match.container, " for pod "});
  return {false, "PodFailurePolicy",
          join({subject, pod.ref->ns(), "/", pod.ref->name(), " ", match.why,
                " matching FailJob rule at index ", std::to_string(match.rule)})};
}

bool JobRun::rule_matches(json::Node rule, json::Node pod, Match& match) {
  for (const json::Node wanted : rule["onPodConditions"]) {
    const std::string_view type = wanted["type"].string();
    if (find_condition(pod["status"], type)["status"].string() != wanted["status"].string("True"))
      continue;
    match.why = join({"has condition ", type});
    return true;
  }
  const json::Node codes = rule["onExitCodes"];
  if (!codes) return false;
  const bool in = codes["operator"].string() == "In";
  for (const char* list : {"initContainerStatuses", "containerStatuses"}) {
    for (const json::Node container : pod["status"][list]) {
      const std::string_view only = codes["containerName"].string();
      if (!only.empty() && only != container["name"].string()) continue;
      const json::Node ended = container["state"]["terminated"];
      const int64_t code = ended["exitCode"].integer();
      if (!ended || code == 0 || is_listed(codes["values"], code) != in) continue;
      match.container = container["name"].string();
      match.why = join({"failed with exit code ", std::to_string(code)});
      return true;
    }
  }
  return false;
}

// Of this index, or of any.
std::optional<Wall> JobRun::last_success(std::optional<int64_t> index) const {
  if (!last_successes_) {
    std::map<int64_t, Wall>& by_index = last_successes_.emplace();
    for_each_owned(now_.state, api::kPod, job_.ref->ns(), job_.ref->uid(),
                   [&](const api::ObjectRef& object) {
                     const Parsed pod = parse(object);
                     const auto at = end_of(pod.node, now_.wall);
                     if (!at || pod.node["status"]["phase"].string() != "Succeeded" ||
                         !is_controlled_by(pod.node, job_.ref->uid()))
                       return;
                     Wall& last = by_index.try_emplace(index_of(pod), *at).first->second;
                     last = std::max(last, *at);
                   });
  }
  std::optional<Wall> last;
  for (const auto& [own, at] : *last_successes_) {
    if (!index || own == *index) last = std::max(last.value_or(at), at);
  }
  return last;
}

// 10 s after a failure, doubled with every one that follows without a success between.
Duration JobRun::rest_after_failure(std::optional<int64_t> index) const {
  std::optional<Wall> last;
  std::vector<Wall> failures;
  for (const Parsed& pod : pods_) {
    if (index && index_of(pod) != *index) continue;
    const auto at = end_of(pod.node, now_.wall);
    if (at && has_failed(pod)) failures.push_back(*at);
  }
  if (failures.empty()) return {};
  const std::optional<Wall> success = last_success(index);
  int64_t streak = 0;
  for (const Wall at : failures) {
    if (success && at < *success) continue;
    ++streak;
    last = std::max(last.value_or(at), at);
  }
  if (streak == 0) return {};
  return Backoff(kFirstRest, kLastRest).after(streak) - (now_.wall - *last);
}

}  // namespace coracle::controllers
