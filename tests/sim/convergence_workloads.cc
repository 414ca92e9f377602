// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/claims.h"
#include "base/search.h"
#include "tests/sim/convergence_rules.h"
#include "tests/sim/gauges.h"

namespace coracle::sim {
namespace {

// Somebody took the labels off one of its pods: the name is not free, and upstream waits, too.
bool has_lost_a_name(const AtRest& cluster, const api::Object& set, json::Node node) {
  bool lost = false;
  for (int64_t i = 0; i < node["spec"]["replicas"].integer(); ++i) {
    const api::ObjectRef pod =
        cluster.state.get(api::kPod, set.ns(), join({set.name(), "-", std::to_string(i)}));
    json::Tree tree;
    lost = lost || (pod && !is_owned_by(pod->parse(tree), set.uid()));
  }
  return lost;
}

std::string old_status(json::Node node) {
  const bool old =
      node["status"]["observedGeneration"].integer() != node["metadata"]["generation"].integer();
  return old ? "status.observedGeneration is old" : "";
}

std::string stateful_sets_have_their_pods(const AtRest& cluster) {
  return first_wrong(cluster, api::kStatefulSet, [&](const api::Object& set, json::Node node) {
    std::string wrong = old_status(node);
    const auto [pods, waiting] = flock_of(cluster, set);
    if (waiting > 0 || has_lost_a_name(cluster, set, node)) return wrong;
    const int64_t wanted = node["spec"]["replicas"].integer();
    if (wrong.empty() && pods != wanted) wrong = join({std::to_string(pods), " pods"});
    for (const char* counter :
         {"replicas", "readyReplicas", "availableReplicas", "updatedReplicas"}) {
      if (wrong.empty()) wrong = wrong_count(node, counter, wanted);
    }
    const json::Node status = node["status"];
    if (wrong.empty() && status["currentRevision"].string() != status["updateRevision"].string())
      wrong = "the roll-out has not ended";
    return wrong;
  });
}

// Of taints, daemons mind only the one that people give (errand_nodes.cc).
std::string daemon_sets_cover_the_nodes(const AtRest& cluster) {
  int64_t open = 0;
  api::for_each(cluster.state, api::kNode, {}, [&](const api::ObjectRef& node) {
    open += contains(node->text(), R"("key":"mend")") ? 0 : 1;
  });
  return first_wrong(cluster, api::kDaemonSet, [&](const api::Object& set, json::Node node) {
    std::string wrong = old_status(node);
    for (const char* counter :
         {"desiredNumberScheduled", "currentNumberScheduled", "numberReady", "numberAvailable"}) {
      if (wrong.empty()) wrong = wrong_count(node, counter, open);
    }
    const auto [pods, waiting] = flock_of(cluster, set);
    if (!wrong.empty() || waiting > 0) return wrong;  // a roll-out waits for them
    wrong = wrong_count(node, "numberMisscheduled", pods - open);
    return wrong.empty() ? wrong_count(node, "updatedNumberScheduled", open) : wrong;
  });
}

// Three Jobs that went well and one that did not.
std::string cron_jobs_keep_little(const AtRest& cluster) {
  return first_wrong(cluster, api::kCronJob, [&](const api::Object& cron, json::Node node) {
    int64_t complete = 0;
    int64_t failed = 0;
    size_t active = 0;
    each_parsed(cluster.state, api::kJob, cron.ns(), [&](const api::Object&, json::Node job) {
      if (!is_owned_by(job, cron.uid())) return;
      if (condition(job, "Complete") == "True")
        ++complete;
      else if (condition(job, "Failed") == "True")
        ++failed;
      else
        ++active;
    });
    if (complete > 3 || failed > 1) return "keeps too many Jobs";
    return node["status"]["active"].size() > active ? "takes Jobs for active that are not" : "";
  });
}

std::string jobs_have_ended(const AtRest& cluster) {
  return first_wrong(cluster, api::kJob, [&](const api::Object&, json::Node node) {
    const json::Node status = node["status"];
    std::string wrong = wrong_count(node, "active", 0);
    if (node["spec"]["suspend"].boolean()) {
      const bool ended =
          condition(node, "Complete") == "True" || condition(node, "Failed") == "True";
      if (wrong.empty() && !ended && condition(node, "Suspended") != "True")
        wrong = "not Suspended";
      return wrong;
    }
    const bool complete = condition(node, "Complete") == "True";
    if (!complete && condition(node, "Failed") != "True")
      wrong = join({"neither Complete nor Failed: ", json::write(status)});
    if (wrong.empty() && complete)
      wrong = wrong_count(node, "succeeded", node["spec"]["completions"].integer());
    if (wrong.empty() && status["uncountedTerminatedPods"].size() > 0)
      wrong = "pods are not counted";
    if (wrong.empty() && node["spec"]["ttlSecondsAfterFinished"]) wrong = "outlives its time";
    return wrong;
  });
}

// A claim that no pod wants waits; any other has its volume, and that has it.
std::string claims_are_bound(const AtRest& cluster) {
  return first_wrong(
      cluster, api::kPersistentVolumeClaim, [&](const api::Object& claim, json::Node node) {
        const std::string_view phase = node["status"]["phase"].string();
        const std::string_view name = node["spec"]["volumeName"].string();
        const bool chosen = bool{node["metadata"]["annotations"][api::kSelectedNode]};
        if (name.empty()) return std::string(chosen ? "no volume was made" : "");
        const api::ObjectRef volume = cluster.state.get(api::kPersistentVolume, {}, name);
        if (!volume) return std::string("its volume is gone");
        json::Tree tree;
        if (volume->parse(tree)["spec"]["claimRef"]["uid"].string() != claim.uid())
          return std::string("its volume is another's");
        return std::string(phase == "Bound" ? "" : "not Bound");
      });
}

std::string ephemeral_volumes_are_claimed(const AtRest& cluster) {
  return first_wrong(cluster, api::kPod, [&](const api::Object& pod, json::Node node) {
    if (!node["spec"]["volumes"].first()["ephemeral"]) return "";
    const std::string name = join({pod.name(), "-v"});
    return cluster.state.get(api::kPersistentVolumeClaim, pod.ns(), name) ? "" : "has no claim";
  });
}

std::string volumes_have_their_claims(const AtRest& cluster) {
  return first_wrong(
      cluster, api::kPersistentVolume, [&](const api::Object& volume, json::Node node) {
        const json::Node wanted = node["spec"]["claimRef"];
        const api::ObjectRef claim = cluster.state.get(
            api::kPersistentVolumeClaim, wanted["namespace"].string(), wanted["name"].string());
        if (!claim || claim->uid() != wanted["uid"].string()) return std::string("nobody's");
        json::Tree tree;
        const bool taken = claim->parse(tree)["spec"]["volumeName"].string() == volume.name();
        return std::string(taken && node["status"]["phase"].string() == "Bound" ? "" : "not Bound");
      });
}

std::string budgets_know_their_pods(const AtRest& cluster) {
  return first_wrong(
      cluster, api::kPodDisruptionBudget, [&](const api::Object& budget, json::Node node) {
        const std::string_view app = node["spec"]["selector"]["matchLabels"]["app"].string();
        int64_t healthy = 0;
        api::for_each(cluster.state, api::kPod, budget.ns(), [&](const api::ObjectRef& pod) {
          json::Tree tree;
          const json::Node each = pod->parse(tree);
          if (each["metadata"]["labels"]["app"].string() == app &&
              condition(each, "Ready") == "True")
            ++healthy;
        });
        std::string wrong = old_status(node);
        return wrong.empty() ? wrong_count(node, "currentHealthy", healthy) : wrong;
      });
}

// A pod with the app's label waits for a claim that is gone, or has ended: people label what they
// like. An autoscaler guesses at such a pod, so that the target may stay as it is, with too many
// pods or too few (upstream pkg/controller/podautoscaler/replica_calculator.go).
bool has_unmeasured_pod(const AtRest& cluster, std::string_view ns, std::string_view app) {
  bool found = false;
  api::for_each(cluster.state, api::kPod, ns, [&](const api::ObjectRef& pod) {
    json::Tree tree;
    const json::Node node = pod->parse(tree);
    const std::string_view phase = node["status"]["phase"].string();
    const bool measured = phase == "Running" || phase == "Failed";  // those do not count
    found = found || (!measured && node["metadata"]["labels"]["app"].string() == app);
  });
  return found;
}

// As many as share the load of the app rightly; an app that was scaled to none stays so.
std::string autoscalers_are_content(const AtRest& cluster) {
  return first_wrong(
      cluster, api::kHorizontalPodAutoscaler, [&](const api::Object& scaler, json::Node node) {
        if (has_unmeasured_pod(cluster, scaler.ns(), scaler.name())) return std::string();
        const api::ObjectRef target =
            cluster.state.get(api::kDeployment, scaler.ns(), scaler.name());
        json::Tree tree;
        const json::Node app = target ? target->parse(tree) : json::Node();
        // One that was paused before it had any pods has none to measure.
        if (app["status"]["replicas"].integer() == 0) return std::string();
        const int64_t replicas = app["spec"]["replicas"].integer();
        if (replicas == 0 || replicas == kScaledPods) return std::string();
        return join(
            {"lets ", std::to_string(replicas), " pods run: ", json::write(node["status"])});
      });
}

constexpr RestRule kRules[] = {
    stateful_sets_have_their_pods,
    daemon_sets_cover_the_nodes,
    cron_jobs_keep_little,
    jobs_have_ended,
    claims_are_bound,
    ephemeral_volumes_are_claimed,
    volumes_have_their_claims,
    budgets_know_their_pods,
    autoscalers_are_content,
};

}  // namespace

std::string what_is_late(const AtRest& cluster, Wall now) {
  return first_wrong(cluster, api::kCronJob, [&](const api::Object&, json::Node cron) {
    const json::Node spec = cron["spec"];
    const bool waits = spec["concurrencyPolicy"].string() == "Forbid" && cron["status"]["active"];
    if (waits || spec["schedule"].string() != "* * * * *") return "";
    const auto last = parse_rfc3339(cron["status"]["lastScheduleTime"].string());
    return last && *last <= now && now - *last < seconds(65) ? "" : "has not run this minute";
  });
}

std::span<const RestRule> workload_rules() {
  return kRules;
}

}  // namespace coracle::sim
