// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/runner/runner.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/log.h"
#include "base/search.h"
#include "controllers/pods.h"
#include "port/sim/world.h"
#include "tests/unit/controllers/cluster.h"
#include "tests/unit/controllers/manifest.h"

namespace coracle::controllers {
namespace {

using testing::Cluster;
using testing::ClusterClient;

class RunnerRuns : public ::testing::Test {
 protected:
  RunnerRuns()
      : machine_(world_.machine()),
        cluster_(machine_.clock().wall()),
        client_(cluster_, machine_.clock()),
        runner_(client_, machine_.clock(), machine_.random(), "PEM") {}

  void put(const std::string& line) {
    cluster_.now = machine_.clock().wall();
    ASSERT_TRUE(testing::put_line(cluster_, line)) << line;
    client_.tell();
  }
  void settle(Duration time = milliseconds(100)) {
    world_.run_for(time);
    cluster_.now = machine_.clock().wall();
  }
  // Like settle(). Returns the most Pods that were read in one turn, or by the changes before it.
  size_t settle_counting_reads(Duration time = milliseconds(100)) {
    size_t most = 0;
    world_.run_until(
        [&] {
          most = std::max(most, std::exchange(cluster_.pods_read, 0));
          return false;
        },
        time);
    return most;
  }
  void remove(const api::Kind& kind, const char* name) {
    cluster_.remove(*cluster_.get(kind, "d", name));
    client_.tell();
  }
  void put_json(const api::Kind& kind, const std::string& text) {
    json::Tree tree;
    cluster_.put(kind, *tree.parse(text));
    client_.tell();
  }
  // A ClusterRole of about 50 bytes for each rule, and roles that aggregate it.
  void put_roles(int rules, int aggregating) {
    std::string list;
    for (int i = 0; i < rules; ++i)
      list += join({i == 0 ? "" : ",", R"({"resources":["resource-)", std::to_string(i),
                    R"("],"verbs":["get"]})"});
    put_json(api::kClusterRole,
             join({R"({"metadata":{"name":"part","labels":{"a":"b"}},"rules":[)", list, "]}"}));
    for (int i = 0; i < aggregating; ++i) {
      put_json(
          api::kClusterRole,
          join({R"({"metadata":{"name":"all-)", std::to_string(i),
                R"("},"aggregationRule":{"clusterRoleSelectors":[{"matchLabels":{"a":"b"}}]}})"}));
    }
  }
  size_t count(const api::Kind& kind) const {
    size_t found = 0;
    const size_t pods_read = cluster_.pods_read;  // The test's own reads do not count.
    api::for_each(cluster_, kind, {}, [&](const api::ObjectRef&) { ++found; });
    cluster_.pods_read = pods_read;
    return found;
  }
  size_t creates(const api::Kind& kind) const {
    return static_cast<size_t>(std::count_if(
        client_.submitted.begin(), client_.submitted.end(), [&](const api::Call& call) {
          return call.verb == api::CallVerb::kCreate && call.key.kind == &kind;
        }));
  }
  std::string ready_of(const char* node) const {
    json::Tree tree;
    const api::ObjectRef object = cluster_.get(api::kNode, {}, node);
    for (const json::Node condition : object->parse(tree)["status"]["conditions"]) {
      if (condition["type"].string() == "Ready") return std::string(condition["status"].string());
    }
    return "";
  }

  port_sim::World world_{11};
  port_sim::Machine& machine_;
  Cluster cluster_;
  ClusterClient client_;
  Runner runner_;
};

TEST_F(RunnerRuns, FindsTheKeysAgainThatItsQueueDropped) {
  runner_.limit_queue_memory(1);
  runner_.start();
  settle();
  for (int i = 0; i < 1500; ++i)
    put("replicaset d/web-" + std::to_string(i) + " replicas=1");
  settle(minutes(5));
  EXPECT_EQ(count(api::kPod), 1500u);
  EXPECT_EQ(creates(api::kPod), 1500u);
}

TEST_F(RunnerRuns, PlansAKeyOnceHoweverOftenItWasWoken) {
  runner_.start();
  for (int i = 0; i < 10; ++i)
    put("replicaset d/web replicas=3");
  settle();
  EXPECT_EQ(count(api::kPod), 3u);
  EXPECT_EQ(creates(api::kPod), 3u);
  EXPECT_TRUE(runner_.idle());
}

TEST_F(RunnerRuns, EndsAPodThatIsDeletedAfterItsNodeWentOutOfService) {
  put("node n1 ready=False taints=node.kubernetes.io/out-of-service:NoSchedule");
  put("pod d/a node=n1");
  runner_.start();
  settle();
  const auto forces = [](const api::Call& call) { return call.grace_seconds == 0; };
  ASSERT_TRUE(std::ranges::none_of(client_.submitted, forces));
  put("pod d/a node=n1 deleting");
  settle();
  EXPECT_TRUE(std::ranges::any_of(client_.submitted, forces));
}

// The API leaves out a zero that the controller writes.
TEST_F(RunnerRuns, WritesNoStatusOfAnAutoscalerThatStaysAsItIs) {
  runner_.start();
  put(R"(horizontalpodautoscaler d/web spec={"scaleTargetRef":{"kind":"Deployment","name":"web",)"
      R"("apiVersion":"apps/v1"},"maxReplicas":8})");
  settle();
  json::Tree tree;
  const json::Node scaler = cluster_.get(api::kHorizontalPodAutoscaler, "d", "web")->parse(tree);
  EXPECT_EQ(scaler["status"]["conditions"].size(), 1u);
  scaler["status"].remove("currentReplicas");
  cluster_.put(api::kHorizontalPodAutoscaler, scaler);
  client_.tell();
  client_.submitted.clear();
  settle(seconds(40));
  EXPECT_TRUE(client_.submitted.empty());
}

TEST_F(RunnerRuns, CountsAPodAnewThatIsResized) {
  const auto used = [this] {
    json::Tree tree;
    return std::string(cluster_.get(api::kResourceQuota, "d", "q")
                           ->parse(tree)["status"]["used"]["requests.cpu"]
                           .string());
  };
  runner_.start();
  put(R"(resourcequota d/q spec={"hard":{"requests.cpu":"2"}})");
  put("pod d/a cpu=500m generation=1");
  settle();
  EXPECT_EQ(used(), "500m");
  put("pod d/a cpu=700m generation=2");
  settle();
  EXPECT_EQ(used(), "700m");
  put(R"(pod d/a cpu=700m generation=2 status={"conditions":[{"type":"PodResizePending",)"
      R"("reason":"Infeasible"}],"containerStatuses":[{"name":"c","allocatedResources":)"
      R"({"cpu":"500m"}}]})");
  settle();
  EXPECT_EQ(used(), "500m");
}

// Hints by topology need two zones.
TEST_F(RunnerRuns, HintsAnewWhenTheZonesOfNodesChange) {
  const auto hints = [this] {
    std::string found;
    api::for_each(cluster_, api::kEndpointSlice, "d", [&](const api::ObjectRef& slice) {
      json::Tree tree;
      for (const json::Node endpoint : slice->parse(tree)["endpoints"])
        found += endpoint["hints"]["forZones"].first()["name"].string("-");
    });
    return found;
  };
  runner_.start();
  put("node n1 ready=True cpu=2 labels=topology.kubernetes.io/zone:a");
  put("node n2 ready=True cpu=2 labels=topology.kubernetes.io/zone:a");
  put("service d/web annotations=service.kubernetes.io/topology-mode:Auto");
  put("pod d/x ip=10.42.0.1 node=n1 ready");
  put("pod d/y ip=10.42.1.1 node=n2 ready");
  settle();
  EXPECT_EQ(hints(), "--");
  put("node n2 ready=True cpu=2 labels=topology.kubernetes.io/zone:b");
  settle();
  EXPECT_EQ(hints(), "ab");
}

TEST_F(RunnerRuns, HasOnePlanOfAKeyUnderWay) {
  runner_.start();
  client_.hold = true;
  put("replicaset d/web replicas=3");
  settle();
  const size_t first = client_.submitted.size();
  put("replicaset d/web replicas=5");
  put("replicaset d/web replicas=4");
  settle();
  EXPECT_EQ(client_.submitted.size(), first);  // woken, but not planned again
  client_.release();
  settle();
  EXPECT_EQ(count(api::kPod), 4u);
  EXPECT_EQ(creates(api::kPod), 4u);
}

TEST_F(RunnerRuns, StartsSlowlyAndSpeedsUp) {
  runner_.start();
  put("replicaset d/web replicas=20");
  settle();
  EXPECT_EQ(count(api::kPod), 20u);
  // The status, then 2, 4, 8 and the rest.
  ASSERT_GE(client_.rounds.size(), 5u);
  EXPECT_EQ(std::vector<size_t>(client_.rounds.begin(), client_.rounds.begin() + 5),
            (std::vector<size_t>{1, 2, 4, 8, 6}));
}

TEST_F(RunnerRuns, BacksOffWhenRefusedAndTellsWhy) {
  runner_.start();
  cluster_.refused_kind = &api::kPod;
  cluster_.refused_with = "exceeded quota: q";
  put("replicaset d/web replicas=50");
  settle(seconds(10));
  // 10 ms, 20 ms, ... 5.12 s: no flood, and no more than two creates in a round.
  EXPECT_GE(creates(api::kPod), 9u);
  EXPECT_LE(creates(api::kPod), 16u);
  ASSERT_FALSE(client_.events.empty());
  EXPECT_TRUE(
      client_.events[0].starts_with("Warning FailedCreate web: Error creating: pods \"web-"))
      << client_.events[0];
  EXPECT_TRUE(client_.events[0].ends_with("is forbidden: exceeded quota: q"));
  json::Tree tree;
  const json::Node set = cluster_.get(api::kReplicaSet, "d", "web")->parse(tree);
  EXPECT_EQ(set["status"]["conditions"].first()["reason"].string(), "FailedCreate");
  cluster_.refused_kind = nullptr;
  settle(seconds(11));
  EXPECT_EQ(count(api::kPod), 50u);
  json::Tree after;
  EXPECT_FALSE(cluster_.get(api::kReplicaSet, "d", "web")->parse(after)["status"]["conditions"]);
}

TEST_F(RunnerRuns, RetriesThousandsOfRefusedOwnersAtABoundedRate) {
  constexpr size_t kOwners = 4000;
  cluster_.refused_kind = &api::kPod;
  cluster_.refused_with = "short of memory";
  for (size_t i = 0; i < kOwners; ++i)
    put("replicaset d/web-" + std::to_string(i) + " replicas=1");
  runner_.start();
  settle(minutes(3));
  client_.submitted.clear();
  settle(minutes(5));
  EXPECT_LT(creates(api::kPod), 5u * 60 * 45);
  cluster_.refused_kind = nullptr;
  runner_.retry_now();
  settle(seconds(61));
  EXPECT_EQ(count(api::kPod), kOwners);
}

TEST_F(RunnerRuns, ManyRefusedOwnersSkipTheQuickRetriesButThoseOfAnotherNamespaceDoNot) {
  cluster_.refused_kind = &api::kPod;
  cluster_.refused_with = "exceeded quota: q";
  for (size_t i = 0; i < 1000; ++i)
    put("replicaset d/web-" + std::to_string(i) + " replicas=1");
  runner_.start();
  settle(seconds(20));
  EXPECT_LT(creates(api::kPod), 4000u);
  put("replicaset other/web replicas=1");
  settle(seconds(2));
  EXPECT_GE(std::ranges::count_if(client_.submitted,
                                  [](const api::Call& call) {
                                    return call.key.kind == &api::kPod && call.key.ns == "other";
                                  }),
            5);
}

TEST_F(RunnerRuns, ThousandsOfRefusedOwnersDoNotFloodTheLog) {
  static size_t lines;
  lines = 0;
  set_log_sink([](Level, std::string_view line) { lines += contains(line, "short of memory"); });
  cluster_.refused_kind = &api::kPod;
  cluster_.refused_with = "short of memory";
  for (size_t i = 0; i < 2000; ++i)
    put("replicaset d/web-" + std::to_string(i) + " replicas=1");
  runner_.start();
  settle(minutes(3));
  EXPECT_GE(lines, 100u);
  EXPECT_LE(lines, 103u);
}

TEST_F(RunnerRuns, FurtherFailuresDoNotPostponeTheRetryOfUntrackedOnes) {
  cluster_.refused_kind = &api::kPod;
  cluster_.refused_with = "exceeded quota: q";
  runner_.limit_queue_memory(4096);
  runner_.start();
  for (size_t i = 0; i < 100; ++i)
    put("replicaset d/early-" + std::to_string(i) + " replicas=1");
  settle(seconds(1));
  put("replicaset d/web replicas=1");
  settle(seconds(10));
  client_.submitted.clear();
  for (size_t i = 0; i < 6; ++i) {
    put("replicaset d/late-" + std::to_string(i) + " replicas=1");
    settle(seconds(20));
  }
  EXPECT_TRUE(std::ranges::any_of(client_.submitted, [](const api::Call& call) {
    return call.verb == api::CallVerb::kCreate && contains(call.body, "\"web-");
  }));
}

TEST_F(RunnerRuns, DoesNotHurryToRepeatAStatusThatIsTooLarge) {
  const auto status_writes = [&] {
    return std::ranges::count(client_.submitted, api::Subresource::kStatus,
                              &api::Call::subresource);
  };
  runner_.start();
  cluster_.body_bytes_max = 10;
  put(R"(resourcequota d/q spec={"hard":{"pods":"1"}})");
  settle(seconds(50));
  EXPECT_EQ(status_writes(), 1);
  settle(seconds(20));
  EXPECT_EQ(status_writes(), 2);
  cluster_.body_bytes_max = SIZE_MAX;
  put(R"(resourcequota d/q spec={"hard":{"pods":"2"}})");
  settle();
  json::Tree tree;
  const json::Node quota = cluster_.get(api::kResourceQuota, "d", "q")->parse(tree);
  EXPECT_EQ(quota["status"]["hard"]["pods"].string(), "2");
}

TEST_F(RunnerRuns, PlansAgainAfterAConflict) {
  runner_.start();
  client_.hold = true;
  put("replicaset d/web replicas=1");
  settle();
  put("replicaset d/web replicas=2");  // the status under way was computed from the older one
  client_.release();
  settle();
  EXPECT_EQ(count(api::kPod), 2u);
  EXPECT_EQ(creates(api::kPod), 2u);
}

TEST_F(RunnerRuns, LooksAtANodeAgainWhenItsLeaseGrowsOld) {
  put("node n1 ready=True");
  put("lease kube-node-lease/n1");
  runner_.start();
  settle(seconds(39));
  EXPECT_EQ(ready_of("n1"), "True");
  put("lease kube-node-lease/n1");  // renewed
  settle(seconds(39));
  EXPECT_EQ(ready_of("n1"), "True");
  settle(seconds(2));
  EXPECT_EQ(ready_of("n1"), "Unknown");
  EXPECT_EQ(client_.events, (std::vector<std::string>{
                                "Normal RegisteredNode n1: Node n1 event: Registered Node n1 in "
                                "Controller",
                                "Normal NodeNotReady n1: Node n1 status is now: NodeNotReady"}));
}

TEST_F(RunnerRuns, GivesNodesTheirFullGraceAfterAChangeOfLeader) {
  put("node n1 ready=True");
  put("lease kube-node-lease/n1");
  runner_.start();
  settle(seconds(39));
  runner_.stop();
  settle(seconds(60));
  runner_.start();
  settle(seconds(39));
  EXPECT_EQ(ready_of("n1"), "True");
  settle(seconds(2));
  EXPECT_EQ(ready_of("n1"), "Unknown");
}

TEST_F(RunnerRuns, StartsOverWhenItKnowsWhatBecameOfItsCalls) {
  runner_.start();
  put("replicaset d/web replicas=8");
  world_.run_until([&] { return client_.rounds.size() == 1; }, seconds(1));  // the status
  client_.hold = true;
  settle();
  EXPECT_EQ(client_.waiting(), 2u);  // creates
  runner_.stop();
  settle();
  runner_.start();
  settle();
  EXPECT_EQ(client_.waiting(), 2u);
  EXPECT_FALSE(runner_.idle());
  client_.release();
  settle();
  EXPECT_EQ(count(api::kPod), 8u);
  EXPECT_EQ(creates(api::kPod), 8u);
}

TEST_F(RunnerRuns, DoesNothingOnceStopped) {
  runner_.start();
  runner_.stop();
  put("replicaset d/web replicas=6");
  settle();
  EXPECT_EQ(count(api::kPod), 0u);
}

TEST_F(RunnerRuns, DoesABoundedAmountOfWorkATurn) {
  for (int i = 0; i < 200; ++i)
    put("namespace ns" + std::to_string(i));
  runner_.start();
  settle();
  EXPECT_EQ(count(api::kServiceAccount), 200u);
  EXPECT_EQ(count(api::kConfigMap), 200u);
  // 64 keys a turn; the double answers what two turns sent.
  EXPECT_LE(*std::max_element(client_.rounds.begin(), client_.rounds.end()), 128u);
}

TEST_F(RunnerRuns, BoundsTheCallsOfOneControllerWithoutDelayingOthers) {
  put("replicaset d/web replicas=400");
  runner_.start();
  settle();
  ASSERT_EQ(count(api::kPod), 400u);
  EXPECT_LE(*std::max_element(client_.rounds.begin(), client_.rounds.end()), 64u);

  client_.submitted.clear();
  client_.hold = true;
  cluster_.remove(*cluster_.get(api::kReplicaSet, "d", "web"));
  client_.tell();
  settle();
  EXPECT_EQ(client_.submitted.size(), 64u);
  put("namespace other");
  settle();
  EXPECT_EQ(creates(api::kServiceAccount), 1u);
  client_.release();
  settle();
  EXPECT_EQ(count(api::kPod), 0u);
  EXPECT_TRUE(runner_.idle());
}

TEST_F(RunnerRuns, BoundsTheBytesOfOneControllersCalls) {
  put_roles(12'000, 6);
  client_.hold = true;
  runner_.start();
  settle();
  EXPECT_EQ(client_.submitted.size(), 2u);
  client_.release();
  settle();
  EXPECT_EQ(client_.submitted.size(), 6u);
  EXPECT_TRUE(runner_.idle());
}

TEST_F(RunnerRuns, AggregatesTheRulesThatFitAndReportsTheRest) {
  put_roles(25'000, 1);
  runner_.start();
  settle();
  const size_t bytes = cluster_.get(api::kClusterRole, {}, "all-0")->text().size();
  EXPECT_GT(bytes, 1'000'000u);
  EXPECT_LT(bytes, 1'050'000u);
  ASSERT_FALSE(client_.events.empty());
  EXPECT_TRUE(client_.events[0].starts_with("Warning TooManyRules all-0")) << client_.events[0];
  EXPECT_EQ(client_.submitted.size(), 1u);
}

TEST_F(RunnerRuns, DeletesTheOldestOfTooManyLargeEndedPods) {
  runner_.start();
  put("pod d/small phase=Succeeded age=100");
  for (int i = 0; i < 10; ++i) {
    put(join({"pod d/large-", std::to_string(i), " phase=Failed age=", std::to_string(50 - i),
              " annotations=a:", std::string(1'000'000, 'a')}));
  }
  settle();
  EXPECT_EQ(count(api::kPod), 9u);
  EXPECT_TRUE(cluster_.get(api::kPod, "d", "small"));
  EXPECT_FALSE(cluster_.get(api::kPod, "d", "large-1"));
}

class RunnerWithManyPods : public RunnerRuns, public ::testing::WithParamInterface<size_t> {};
INSTANTIATE_TEST_SUITE_P(ReadAtOnceOrAhead, RunnerWithManyPods, ::testing::Values(100, 300));

// An incomplete list of Pods would make it create more.
TEST_P(RunnerWithManyPods, DiscardsAPlanWhosePodsExceedItsMemory) {
  put(join({"replicaset d/web replicas=", std::to_string(GetParam())}));
  runner_.start();
  settle();
  ASSERT_EQ(count(api::kPod), GetParam());
  runner_.stop();
  settle(minutes(30));  // An object's Events have a rate limit.
  client_.events.clear();
  runner_.limit_plan_memory(50'000);
  runner_.start();
  settle(seconds(10));
  EXPECT_EQ(creates(api::kPod), GetParam());
  ASSERT_FALSE(client_.events.empty());
  EXPECT_TRUE(client_.events[0].starts_with("Warning TooManyObjects web")) << client_.events[0];
}

TEST_F(RunnerRuns, ScalesDownWorkloadsWhosePodsExceedThePlansMemory) {
  put("replicaset d/web replicas=300");
  put(R"(statefulset d/db replicas=300 spec={"podManagementPolicy":"Parallel"})");
  put(R"(job d/batch spec={"parallelism":300,"completions":300,"backoffLimit":0})");
  runner_.start();
  settle(seconds(10));
  ASSERT_EQ(count(api::kPod), 900u);
  runner_.limit_plan_memory(50'000);
  const auto change = [this](const api::Kind& kind, const char* name, const char* field) {
    json::Tree tree;
    const json::Node object = cluster_.get(kind, "d", name)->parse(tree);
    object["spec"].set(field, int64_t{2});
    cluster_.put(kind, object);
    client_.tell();
  };
  change(api::kReplicaSet, "web", "replicas");
  change(api::kStatefulSet, "db", "replicas");
  change(api::kJob, "batch", "parallelism");
  settle(seconds(20));
  EXPECT_EQ(count(api::kPod), 6u);
  EXPECT_TRUE(cluster_.get(api::kPod, "d", "db-1"));
  json::Tree tree;
  EXPECT_EQ(cluster_.get(api::kJob, "d", "batch")->parse(tree)["status"]["failed"].integer(), 0);
  EXPECT_TRUE(std::ranges::any_of(client_.events, [](const std::string& event) {
    return event.starts_with("Warning TooManyObjects web");
  }));
}

TEST_F(RunnerRuns, CountsAPodThatEndedWhileItsJobExceededThePlansMemory) {
  put(R"(job d/batch spec={"parallelism":300,"completions":900})");
  runner_.start();
  settle(seconds(10));
  runner_.limit_plan_memory(50'000);
  json::Tree tree;
  const json::Node pod = std::ranges::max(cluster_.all(), {}, [](const api::ObjectRef& each) {
                           return &each->kind() == &api::kPod;
                         })->parse(tree);
  pod["metadata"].set("deletionTimestamp", "2020-01-01T00:00:00Z");
  pod.object("status").set("phase", "Succeeded");
  cluster_.put(api::kPod, pod);
  client_.tell();
  settle(seconds(10));
  runner_.limit_plan_memory(SIZE_MAX);
  settle(minutes(2));
  EXPECT_EQ(cluster_.get(api::kJob, "d", "batch")->parse(tree)["status"]["succeeded"].integer(), 1);
}

TEST_F(RunnerRuns, EvictsAllPodsOfACrowdedNodeInSlices) {
  constexpr size_t kPods = 3000;
  put("node n1 ready=True");
  for (size_t i = 0; i < kPods; ++i)
    put_json(api::kPod, join({R"({"metadata":{"namespace":"d","name":"p)", std::to_string(i),
                              R"("},"spec":{"nodeName":"n1"}})"}));
  runner_.start();
  settle(seconds(1));
  cluster_.pods_read = 0;
  put("node n1 ready=True taints=full:NoExecute");
  EXPECT_LT(settle_counting_reads(seconds(20)), 1500u);
  size_t left = 0;
  api::for_each(cluster_, api::kPod, {},
                [&](const api::ObjectRef& pod) { left += !pod->deleting(); });
  EXPECT_EQ(left, 0u);
}

// A turn has one slice of 128, one round of 64 calls, and 64 keys of one Pod each.
constexpr size_t kPodsReadMax = 400;

TEST_F(RunnerRuns, ReadsThePodsOfALargeOwnerInSlices) {
  const struct {
    const api::Kind& kind;
    std::string before;
    std::string after;
  } owners[] = {
      {api::kReplicaSet, "replicaset d/big replicas=", ""},
      {api::kJob, R"(job d/big spec={"completions":900,"parallelism":)", "}"},
      {api::kStatefulSet,
       "statefulset d/big replicas=", R"( spec={"podManagementPolicy":"Parallel"})"},
  };
  runner_.start();
  for (const auto& owner : owners) {
    SCOPED_TRACE(owner.before);
    client_.submitted.clear();
    put(owner.before + "700" + owner.after);
    EXPECT_LE(settle_counting_reads(), kPodsReadMax);
    EXPECT_EQ(creates(api::kPod), 700u);
    put(owner.before + "650" + owner.after);
    EXPECT_LE(settle_counting_reads(), kPodsReadMax);
    EXPECT_EQ(creates(api::kPod), 700u);
    EXPECT_EQ(count(api::kPod), 650u);
    remove(owner.kind, "big");
    EXPECT_LE(settle_counting_reads(), kPodsReadMax);
    EXPECT_EQ(count(api::kPod), 0u);
    EXPECT_TRUE(runner_.idle());
  }
}

TEST_F(RunnerRuns, ReadsThePodsOfALargeServiceInSlices) {
  for (int i = 0; i < 700; ++i) {
    put("pod d/p" + std::to_string(i) + " labels=app:web phase=Running ready ip=10.42." +
        std::to_string(i / 200) + "." + std::to_string(1 + i % 200));
  }
  runner_.start();
  settle();
  cluster_.pods_read = 0;
  put(R"(service d/web spec={"selector":{"app":"web"},"clusterIP":"10.43.0.5","ports":[{"port":80}]})");
  EXPECT_LE(settle_counting_reads(), kPodsReadMax);
  size_t endpoints = 0;
  api::for_each(cluster_, api::kEndpointSlice, "d", [&](const api::ObjectRef& slice) {
    json::Tree tree;
    endpoints += slice->parse(tree)["endpoints"].size();
  });
  EXPECT_EQ(endpoints, 700u);
}

class RunnerWithLargeNamespace : public RunnerRuns {
 protected:
  void SetUp() override {
    put("replicaset d/web replicas=700");
    runner_.start();
    settle();
    ASSERT_EQ(count(api::kPod), 700u);
    cluster_.pods_read = 0;
  }
  json::Node status_of(const api::Kind& kind) {
    objects_.push_back(parse(cluster_.get(kind, "d", "all")));
    return objects_.back().node["status"];
  }
  std::vector<Parsed> objects_;
};

TEST_F(RunnerWithLargeNamespace, AQuotaCountsItsPodsInSlices) {
  put("pod d/ended labels=app:other phase=Succeeded");
  put("pod other/a");
  put("configmap d/a");
  put(R"(resourcequota d/all spec={"hard":{"pods":"999","count/pods":"999","configmaps":"9"}})");
  EXPECT_LE(settle_counting_reads(), kPodsReadMax);
  EXPECT_EQ(json::write(status_of(api::kResourceQuota)["used"]),
            R"({"pods":"700","count/pods":"701","configmaps":"1"})");

  put("pod d/b labels=app:other");
  EXPECT_LT(settle_counting_reads(seconds(1)), 20u) << "The sum follows the changes.";
  EXPECT_EQ(status_of(api::kResourceQuota)["used"]["pods"].string(), "701");

  put(R"(resourcequota d/all spec={"hard":{"pods":"998"}})");
  ASSERT_TRUE(world_.run_until([&] { return cluster_.pods_read >= 128; }, seconds(1)));
  put("pod d/a labels=app:other");  // Its place in the order has been passed.
  EXPECT_LE(settle_counting_reads(seconds(1)), kPodsReadMax);
  EXPECT_EQ(status_of(api::kResourceQuota)["used"]["pods"].string(), "702");
}

TEST_F(RunnerWithLargeNamespace, ADisruptionBudgetReadsItsPodsInSlices) {
  put("pod d/ready labels=app:other phase=Running ready");
  put(R"(poddisruptionbudget d/all spec={"selector":{},"minAvailable":1})");
  EXPECT_LE(settle_counting_reads(), kPodsReadMax);
  EXPECT_EQ(status_of(api::kPodDisruptionBudget)["expectedPods"].integer(), 701);
  EXPECT_EQ(status_of(api::kPodDisruptionBudget)["currentHealthy"].integer(), 1);
}

TEST_F(RunnerWithLargeNamespace, AnAutoscalerReadsItsPodsInSlices) {
  const std::string spec = R"( spec={"maxReplicas":999,"scaleTargetRef":)"
                           R"({"kind":"ReplicaSet","name":"web","apiVersion":"apps/v1"}})";
  put("horizontalpodautoscaler d/all" + spec);
  put("horizontalpodautoscaler d/second" + spec);
  EXPECT_LE(settle_counting_reads(), kPodsReadMax);
  // Only the Pods show that both select the same.
  const json::Node status = status_of(api::kHorizontalPodAutoscaler);
  EXPECT_EQ(find_condition(status, "ScalingActive")["reason"].string(), "AmbiguousSelector");
}

TEST_F(RunnerRuns, CollectsTheOtherDependentsOfALargeOwner) {
  runner_.start();
  put("replicaset d/big replicas=200");
  put("configmap d/kept-by-it owner=ReplicaSet/big");
  settle();
  ASSERT_TRUE(cluster_.get(api::kConfigMap, "d", "kept-by-it"));
  remove(api::kReplicaSet, "big");
  settle();
  EXPECT_FALSE(cluster_.get(api::kConfigMap, "d", "kept-by-it"));
  EXPECT_EQ(count(api::kPod), 0u);
}

TEST_F(RunnerRuns, PlansAgainForAPodThatChangedAfterItsSlice) {
  runner_.start();
  put("replicaset d/big replicas=300");
  settle();
  api::ObjectRef first;
  api::for_each(cluster_, api::kPod, "d", [&](const api::ObjectRef& pod) {
    if (!first) first = pod;
  });
  put("pod d/stray owner=ReplicaSet/big phase=Failed");  // Its plan has nothing to write.
  cluster_.pods_read = 0;
  ASSERT_TRUE(world_.run_until([&] { return cluster_.pods_read >= 128; }, seconds(1)));
  cluster_.remove(*first);
  client_.tell();
  settle();
  EXPECT_EQ(creates(api::kPod), 301u);
}

TEST_F(RunnerRuns, ReadsAheadOnlyWhenItHasSeenItsOwnWrites) {
  runner_.start();
  put("replicaset d/big replicas=300");
  settle();
  client_.hold = true;
  put("replicaset d/big replicas=310");
  settle();
  put("pod d/stray owner=ReplicaSet/big phase=Failed");  // It wakes the key during its plan.
  client_.delays_changes = true;
  client_.release();
  settle();
  client_.delays_changes = false;
  client_.tell();
  settle();
  EXPECT_EQ(creates(api::kPod), 310u);
  EXPECT_TRUE(runner_.idle());
}

TEST_F(RunnerRuns, SleepsWhenNothingIsToBeDone) {
  runner_.start();
  put("namespace d");
  put("deployment d/web replicas=2 deadline=2147483647");
  put("service d/web");
  settle(seconds(1));
  EXPECT_TRUE(runner_.idle());
  const uint64_t turns = world_.turns();
  world_.run_for(minutes(60));
  EXPECT_EQ(world_.turns(), turns);
}

TEST_F(RunnerRuns, RollsOutThroughAllControllers) {
  runner_.start();
  put("namespace d");
  put("deployment d/web replicas=2");
  settle();
  EXPECT_EQ(count(api::kReplicaSet), 1u);
  EXPECT_EQ(count(api::kPod), 2u);
  EXPECT_EQ(count(api::kServiceAccount), 1u);
  client_.events.clear();
  ASSERT_TRUE(cluster_.apply([] {
    api::Call call;
    call.verb = api::CallVerb::kDelete;
    call.key = {&api::kNamespace, {}, "d"};
    return call;
  }()));
  client_.tell();
  settle(seconds(2));
  EXPECT_EQ(count(api::kNamespace), 0u);
  EXPECT_EQ(count(api::kPod), 0u);
  EXPECT_EQ(count(api::kDeployment), 0u);
}

TEST_F(RunnerRuns, ADaemonSetOfALargeClusterIsSpreadOverTime) {
  for (int i = 0; i < 200; ++i)
    put("node n" + std::to_string(i) + " ready=True");
  runner_.start();
  settle();
  put("daemonset d/log");
  settle(seconds(1));
  EXPECT_GT(count(api::kPod), 50u);
  EXPECT_LT(count(api::kPod), 110u);
  settle(seconds(2));
  EXPECT_EQ(count(api::kPod), 200u);
}

TEST_F(RunnerRuns, NodesThatFailTogetherAreGivenUpOneAtATime) {
  for (int i = 0; i < 100; ++i)
    put("node n" + std::to_string(i) + (i < 40 ? " ready=False" : " ready=True"));
  runner_.start();
  for (const size_t expected : {1u, 2u, 3u}) {
    settle(seconds(expected == 1 ? 5 : 10));
    size_t tainted = 0;
    api::for_each(cluster_, api::kNode, {}, [&](const api::ObjectRef& node) {
      tainted += node->text().find("NoExecute") == std::string_view::npos ? 0 : 1;
    });
    EXPECT_EQ(tainted, expected);
  }
}

}  // namespace
}  // namespace coracle::controllers
