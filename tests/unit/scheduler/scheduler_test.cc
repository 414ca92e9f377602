// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/scheduler.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "port/sim/world.h"
#include "tests/unit/controllers/cluster.h"

namespace coracle::scheduler {
namespace {

using testing::Cluster;
using testing::ClusterClient;

class SchedulerRuns : public ::testing::Test {
 protected:
  SchedulerRuns()
      : machine_(world_.machine()),
        cluster_(machine_.clock().wall()),
        client_(cluster_, machine_.clock()),
        scheduler_(client_, machine_.clock(), machine_.random()) {}

  void put(const api::Kind& kind, const std::string& text) {
    json::Tree tree;
    cluster_.put(kind, tree.parse(text).value());
    client_.tell();
  }
  void put_node(const std::string& name, const std::string& cpu, const std::string& more = "") {
    put(api::kNode, R"({"metadata":{"name":")" + name + R"("},"status":{"allocatable":{"cpu":")" +
                        cpu + R"(","memory":"4Gi","pods":"10"}})" + more + "}");
  }
  void put_pod(const std::string& name, const std::string& cpu, const std::string& more = "") {
    put(api::kPod, R"({"metadata":{"name":")" + name +
                       R"(","namespace":"d"},"spec":{"containers":[{"name":"c","resources":)" +
                       R"({"requests":{"cpu":")" + cpu + R"("}}}])" + more + "}}");
  }
  void remove(const api::Kind& kind, const char* ns, const char* name) {
    cluster_.remove(*cluster_.get(kind, ns, name));
    client_.tell();
  }
  std::string node_of(const char* pod) {
    json::Tree tree;
    return std::string(cluster_.get(api::kPod, "d", pod)->parse(tree)["spec"]["nodeName"].string());
  }
  std::string condition_of(const char* pod) {
    json::Tree tree;
    const json::Node condition =
        cluster_.get(api::kPod, "d", pod)->parse(tree)["status"]["conditions"].first();
    return join({condition["status"].string(), " ", condition["reason"].string(), " ",
                 condition["message"].string()});
  }
  std::vector<std::string> bound() const {
    std::vector<std::string> names;
    for (const api::Call& call : client_.submitted) {
      if (call.subresource == api::Subresource::kBinding) names.push_back(call.key.name);
    }
    return names;
  }
  void settle() { world_.run_for(milliseconds(100)); }

  port_sim::World world_{7};
  port_sim::Machine& machine_;
  Cluster cluster_;
  ClusterClient client_;
  Scheduler scheduler_;
};

using Names = std::vector<std::string>;

TEST_F(SchedulerRuns, TheSuccessorOfAReplicasWriterFitsTheOtherCurrentReplica) {
  for (const char* node : {"n1", "n2", "n3"})
    put_node(node, "1");
  put(api::kPersistentVolume, R"({"metadata":{"name":"v","annotations":{"coracle.io/replication":
    "{\"format\":1,\"index\":0,\"primary\":\"n1\",\"replicas\":[{\"node\":\"n1\",\"current\":true},{\"node\":\"n2\",\"current\":true}]}"}},
    "spec":{"csi":{"driver":"replicated.coracle.io"}}})");
  put(api::kPersistentVolumeClaim, R"({"metadata":{"name":"data","namespace":"d",
    "annotations":{"pv.kubernetes.io/bind-completed":"yes"}},"spec":{"volumeName":"v"}})");
  put_pod(
      "db", "1",
      R"(,"nodeName":"n1","volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"data"}}])");
  scheduler_.start();
  settle();
  const api::ObjectRef pod = cluster_.get(api::kPod, "d", "db");
  EXPECT_EQ(scheduler_.find_other_node(*pod, {"n3"}), api::Relocation::Answer::kFitsNowhere);
  EXPECT_EQ(scheduler_.find_other_node(*pod, {"n2"}), api::Relocation::Answer::kFits);
}

TEST_F(SchedulerRuns, FindsTheSmallestVolumesOfANodeAmongVeryMany) {
  const auto put_volume = [this](const std::string& name, const std::string& size,
                                 const std::string& requirements) {
    put(api::kPersistentVolume,
        R"({"metadata":{"name":")" + name + R"("},"status":{"phase":"Available"},"spec":{)" +
            R"("storageClassName":"local","accessModes":["ReadWriteOnce"],"capacity":{"storage":")" +
            size + R"("},"nodeAffinity":{"required":{"nodeSelectorTerms":[{"matchExpressions":[)" +
            requirements + "]}]}}}}");
  };
  const std::string here = R"({"key":"rack","operator":"In","values":["a"]})";
  for (int i = 0; i < 70; ++i) {
    put_volume("far-" + std::to_string(i), "1Gi",
               R"({"key":"rack","operator":"In","values":["b"]})");
    put_volume("fast-" + std::to_string(i), "1Gi", here + R"(,{"key":"fast","operator":"Exists"})");
    put_volume("large-" + std::to_string(i), "9Gi", here);
  }
  put_volume("near", "3Gi", here);
  put_volume("unlocated", "2Gi", R"({"key":"rack","operator":"NotIn","values":["b"]})");
  put(api::kStorageClass,
      R"({"metadata":{"name":"local"},"volumeBindingMode":"WaitForFirstConsumer",
    "provisioner":"kubernetes.io/no-provisioner"})");
  for (const std::string name : {"first", "second"}) {
    put(api::kPersistentVolumeClaim,
        R"({"metadata":{"namespace":"d","name":")" + name + R"("},"spec":{
      "storageClassName":"local","accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}})");
  }
  put(api::kNode, R"({"metadata":{"name":"n1","labels":{"rack":"a"}},
    "status":{"allocatable":{"cpu":"9","pods":"9"}}})");
  put_pod("db", "1", R"(,"volumes":[{"name":"a","persistentVolumeClaim":{"claimName":"first"}},
    {"name":"b","persistentVolumeClaim":{"claimName":"second"}}])");
  scheduler_.start();
  settle();
  Names reserved;
  for (const api::Call& call : client_.submitted) {
    if (call.key.kind == &api::kPersistentVolume) reserved.push_back(call.key.name);
  }
  EXPECT_EQ(reserved, (Names{"unlocated", "near"}));
}

TEST_F(SchedulerRuns, BindsByPriorityThenAge) {
  put_pod("young", "1");
  put_pod("urgent", "1", R"(,"priority":100)");
  put(api::kPod,
      R"({"metadata":{"name":"zz-old","namespace":"d","creationTimestamp":"2001-01-01T00:00:00Z"},
          "spec":{"containers":[{"name":"c"}]}})");
  put_node("n1", "8");
  scheduler_.start();
  settle();
  EXPECT_EQ(bound(), (Names{"urgent", "zz-old", "young"}));
  EXPECT_EQ(node_of("urgent"), "n1");
  EXPECT_EQ(client_.events.front(),
            "Normal Scheduled urgent: Successfully assigned d/urgent to n1");
}

TEST_F(SchedulerRuns, KeepsPriorityAndFairnessBeyondItsWindow) {
  scheduler_.limit_window_memory(16 << 10);
  put(api::kNode,
      R"({"metadata":{"name":"n1"},"status":{"allocatable":{"cpu":"999","pods":"999"}}})");
  for (int i = 0; i < 500; ++i)
    put_pod("many-" + std::to_string(i), std::to_string(500 + i) + "m");
  put_pod("urgent", "1", R"(,"priority":100)");
  put(api::kPod,
      R"({"metadata":{"name":"other","namespace":"z"},"spec":{"containers":[{"name":"c"}]}})");
  scheduler_.start();
  world_.run_for(seconds(5));
  const Names order = bound();
  ASSERT_EQ(order.size(), 502u);
  EXPECT_EQ(order.front(), "urgent");
  EXPECT_LT(std::ranges::find(order, "other") - order.begin(), 100);
}

TEST_F(SchedulerRuns, GivesFreedRoomToTheMostImportantOfManyRefusedPods) {
  scheduler_.limit_window_memory(16 << 10);
  put_node("n1", "1");
  put_pod("running", "1", R"(,"nodeName":"n1")");
  scheduler_.start();
  put_pod("important", "1", R"(,"priority":1000,"preemptionPolicy":"Never")");
  settle();
  for (int i = 0; i < 500; ++i)
    put_pod("low-" + std::to_string(i), std::to_string(501 + i) + "m");
  world_.run_for(seconds(30));
  remove(api::kPod, "d", "running");
  world_.run_for(seconds(30));
  EXPECT_EQ(bound(), Names{"important"});
}

TEST_F(SchedulerRuns, FindsParkedPodsAgainAndHoldsLittleForThem) {
  scheduler_.limit_window_memory(16 << 10);
  put_node("n1", "1");
  scheduler_.start();
  settle();
  const size_t bytes_before = scheduler_.bytes();
  put_pod("small", "2");
  for (int i = 0; i < 2000; ++i)
    put_pod("large-" + std::to_string(i), std::to_string(10 + i));
  world_.run_for(seconds(20));
  EXPECT_EQ(bound(), Names{});
  EXPECT_LT(scheduler_.bytes(), bytes_before + 2000 * 64);
  put_node("n2", "2");
  world_.run_for(seconds(20));
  EXPECT_EQ(bound(), Names{"small"});
}

TEST_F(SchedulerRuns, CountsAPodThatSomebodyElseBoundFirst) {
  put_node("n1", "1");
  put_pod("a", "1");
  client_.hold = true;
  scheduler_.start();
  settle();
  put_pod("a", "1", R"(,"nodeName":"n1")");
  client_.release();
  settle();
  put_pod("b", "1");
  settle();
  EXPECT_EQ(node_of("b"), "");
}

TEST_F(SchedulerRuns, AwaitsItsBindingsOfAnEarlierTerm) {
  put_node("n1", "1");
  put_pod("b", "1", R"(,"priority":1)");
  client_.hold = true;
  scheduler_.start();
  settle();
  scheduler_.stop();
  put_pod("a", "1", R"(,"priority":1)");
  scheduler_.start();
  settle();
  client_.release();
  settle();
  EXPECT_EQ(bound(), Names{"b"});
  EXPECT_TRUE(condition_of("a").starts_with("False Unschedulable"));
}

TEST_F(SchedulerRuns, SaysAgainWhyAPodWaitsIfThatWasNotWritten) {
  put_node("n1", "1");
  put_pod("a", "2");
  cluster_.unpatchable = &api::kPod;
  scheduler_.start();
  settle();
  cluster_.unpatchable = nullptr;
  world_.run_for(seconds(2));
  EXPECT_TRUE(condition_of("a").starts_with("False Unschedulable"));
}

TEST_F(SchedulerRuns, NewNodesDoNotRewriteAllPendingPodsAtOnce) {
  constexpr size_t kPods = 400;
  const auto pods_that_say = [this](std::string_view nodes) {
    size_t count = 0;
    for (size_t i = 0; i < kPods; ++i)
      count += condition_of(std::to_string(i).c_str()).find(nodes) != std::string::npos;
    return count;
  };
  put_node("n1", "1");
  for (size_t i = 0; i < kPods; ++i)
    put_pod(std::to_string(i), "2");
  scheduler_.start();
  world_.run_for(seconds(2));
  EXPECT_EQ(pods_that_say("0/1 nodes"), kPods);

  put_node("n2", "1");
  world_.run_for(seconds(10));
  EXPECT_GE(pods_that_say("0/2 nodes"), 100u);
  EXPECT_LE(pods_that_say("0/2 nodes"), 150u);
  put_node("n3", "2");
  settle();
  EXPECT_EQ(bound().size(), 1u);
  world_.run_for(minutes(2));
  EXPECT_EQ(pods_that_say("0/3 nodes"), kPods - 1);
}

TEST_F(SchedulerRuns, TellsOfEveryPodOfALargeBurst) {
  constexpr int kNodes = 60;
  constexpr int kPods = 600;
  for (int i = 0; i < kNodes; ++i)
    put_node("n" + std::to_string(i), "4");
  scheduler_.start();
  for (int i = 0; i < kPods; ++i)
    put_pod("p" + std::to_string(i), "1m");
  settle();
  EXPECT_EQ(bound().size(), size_t{kPods});
  EXPECT_EQ(client_.events.size(), size_t{kPods});
}

// The store refuses what is too much for it, and a refused binding waits for its back-off.
TEST_F(SchedulerRuns, SendsNoMoreBindingsThanTheStoreTakes) {
  for (int node = 0; node < 150; ++node)
    put_node(join({"n", std::to_string(node)}), "10");
  for (int pod = 0; pod < 1500; ++pod)
    put_pod(join({"p", std::to_string(pod)}), "1");
  client_.hold = true;
  scheduler_.start();
  settle();
  EXPECT_LE(client_.waiting(), limits::kProposalsMax / 2);
  client_.release();
  settle();
  EXPECT_EQ(bound().size(), 1500u);
}

TEST_F(SchedulerRuns, CountsAPodBeforeItsBindingIsConfirmed) {
  put_node("n1", "1");
  scheduler_.start();
  client_.hold = true;
  put_pod("a", "600m");
  put_pod("b", "600m");
  settle();
  EXPECT_EQ(bound(), Names{"a"});
  client_.release();
  settle();
  EXPECT_EQ(bound(), Names{"a"});
  EXPECT_EQ(
      condition_of("b"),
      "False Unschedulable 0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1 nodes "
      "are available: 1 No preemption victims found for incoming pod.");
  EXPECT_EQ(client_.events.back(), "Normal Scheduled a: Successfully assigned d/a to n1");
}

TEST_F(SchedulerRuns, LeavesAStuckPodAloneUntilSomethingHelps) {
  put_node("n1", "1");
  scheduler_.start();
  put_pod("big", "2");
  settle();
  const size_t calls = client_.submitted.size();
  const uint64_t turns = world_.turns();
  world_.run_for(minutes(10));
  EXPECT_EQ(client_.submitted.size(), calls);
  EXPECT_LE(world_.turns() - turns, 1u);  // nothing wakes it
  // A heartbeat is no help.
  put_node("n1", "1", R"(,"spec":{"providerID":"x"})");
  settle();
  EXPECT_EQ(client_.submitted.size(), calls);
  put_node("n2", "4");
  settle();
  EXPECT_EQ(node_of("big"), "n2");
}

// Of those that ask for the same one is tried at once, and if it is placed the next one.
TEST_F(SchedulerRuns, BacksOffFromTriesThatWouldEndAlike) {
  put_node("n1", "1");
  scheduler_.start();
  put_pod("big", "2");
  put_pod("big-too", "2");
  put_pod("huge", "3");
  settle();
  EXPECT_EQ(client_.events.size(), 3u);
  put_node("n2", "1");  // no help, as it turns out
  settle();
  EXPECT_EQ(client_.events.size(), 5u);
  world_.run_for(seconds(1));
  EXPECT_EQ(client_.events.size(), 6u);
  put_node("n3", "8");
  settle();
  EXPECT_EQ(join({node_of("big"), node_of("big-too"), node_of("huge")}), "n3n3n3");
}

TEST_F(SchedulerRuns, RepeatsItselfOnlyNowAndThen) {
  put_node("n1", "1");
  scheduler_.start();
  put_pod("big", "2");
  for (const int64_t told : {1, 1, 2}) {
    put_pod("other", "1", R"(,"nodeName":"n1")");
    settle();
    remove(api::kPod, "d", "other");
    world_.run_for(minutes(3));
    api::for_each(cluster_, api::kEvent, "d", [&](const api::ObjectRef& event) {
      json::Tree tree;
      EXPECT_EQ(event->parse(tree)["count"].integer(), told);
    });
  }
}

TEST_F(SchedulerRuns, TakesTheRoomOfAPodThatGoes) {
  put_node("n1", "1");
  scheduler_.start();
  put_pod("first", "1");
  put_pod("second", "1");
  settle();
  EXPECT_EQ(node_of("second"), "");
  remove(api::kPod, "d", "first");
  world_.run_for(seconds(2));
  EXPECT_EQ(node_of("second"), "n1");
}

// Of a Pod that has its place only the end is looked at.
TEST_F(SchedulerRuns, TakesTheRoomOfAPodThatEnds) {
  put_node("n1", "1");
  scheduler_.start();
  put_pod("first", "1");
  put_pod("second", "1");
  settle();
  for (const char* phase : {"Running", "Succeeded"}) {
    EXPECT_EQ(node_of("second"), "") << phase;
    json::Tree tree;
    const json::Node first = cluster_.get(api::kPod, "d", "first")->parse(tree);
    first.object("status").set("phase", phase);
    cluster_.put(api::kPod, first);
    client_.tell();
    world_.run_for(seconds(2));
  }
  EXPECT_EQ(node_of("second"), "n1");
}

TEST_F(SchedulerRuns, SaysWhichGenerationOfAPodDidNotFit) {
  scheduler_.start();
  put(api::kPod, R"({"metadata":{"name":"a","namespace":"d","generation":1},"spec":{}})");
  settle();
  json::Tree tree;
  const json::Node pod = cluster_.get(api::kPod, "d", "a")->parse(tree);
  EXPECT_EQ(pod["status"]["conditions"].first()["observedGeneration"].integer(), 1);
  pod["metadata"].set("generation", 2);
  pod["spec"].object("nodeSelector").set("disk", "ssd");
  put(api::kPod, json::write(pod));
  settle();
  json::Tree next;
  const json::Node now = cluster_.get(api::kPod, "d", "a")->parse(next);
  EXPECT_EQ(now["status"]["conditions"].first()["observedGeneration"].integer(), 2);
}

TEST_F(SchedulerRuns, LooksAgainWhenAPodAsksForLess) {
  put_node("n1", "1");
  scheduler_.start();
  put_pod("big", "2");
  settle();
  put_pod("big", "1");
  settle();
  EXPECT_EQ(node_of("big"), "n1");
}

TEST_F(SchedulerRuns, TriesARefusedBindingAgainAfterABackOff) {
  put_node("n1", "1");
  scheduler_.start();
  cluster_.refused_kind = &api::kPod;
  cluster_.refused_with = " may not be bound";
  put_pod("a", "1");
  settle();
  EXPECT_EQ(bound().size(), 1u);
  EXPECT_EQ(condition_of("a"),
            "False SchedulerError binding rejected: pods \"a\" may not be bound");
  EXPECT_EQ(client_.events.back(),
            "Warning FailedScheduling a: binding rejected: pods \"a\" may not be bound");
  world_.run_for(milliseconds(800));
  EXPECT_EQ(bound().size(), 1u);
  cluster_.refused_kind = nullptr;
  world_.run_for(seconds(1));
  EXPECT_EQ(node_of("a"), "n1");
}

TEST_F(SchedulerRuns, ForgetsANodeThatIsGone) {
  put_node("n1", "4");
  scheduler_.start();
  remove(api::kNode, "", "n1");
  put_pod("a", "1");
  settle();
  EXPECT_EQ(condition_of("a"), "False Unschedulable no nodes available to schedule pods");
  EXPECT_EQ(client_.events.back(),
            "Warning FailedScheduling a: no nodes available to schedule pods");
  // Pods bound to it count again when it comes back.
  put(api::kPod, R"({"metadata":{"name":"there","namespace":"d"},"spec":{"nodeName":"n1",
      "containers":[{"name":"c","resources":{"requests":{"cpu":"3500m"}}}]}})");
  put_node("n1", "4");
  world_.run_for(seconds(2));
  EXPECT_EQ(node_of("a"), "");
}

TEST_F(SchedulerRuns, GivesUpAWaitingPodThatIsDeleted) {
  scheduler_.start();
  put_pod("a", "1");
  settle();
  put(api::kPod, R"({"metadata":{"name":"a","namespace":"d","finalizers":["example.com/f"],
      "deletionTimestamp":"2026-01-01T00:00:00Z"},"spec":{"containers":[{"name":"c"}]}})");
  put_node("n1", "4");
  world_.run_for(seconds(2));
  EXPECT_EQ(bound(), Names{});
}

TEST_F(SchedulerRuns, GivesOthersTheRoomOfANomineeThatIsDeleted) {
  put_node("n1", "1");
  cluster_.refused_kind = &api::kPod;  // so that it stays a nominee
  scheduler_.start();
  const std::string high = R"(},"status":{"nominatedNodeName":"n1"},"spec":{"priority":10,
      "containers":[{"name":"c","resources":{"requests":{"cpu":"1"}}}]}})";
  put(api::kPod, R"({"metadata":{"name":"high","namespace":"d")" + high);
  settle();
  put_pod("other", "1");
  settle();
  EXPECT_EQ(bound(), Names{"high"});
  cluster_.refused_kind = nullptr;
  put(api::kPod, R"({"metadata":{"name":"high","namespace":"d","finalizers":["example.com/f"],
      "deletionTimestamp":"2026-01-01T00:00:00Z")" +
                     high);
  settle();
  EXPECT_EQ(node_of("other"), "n1");
}

TEST_F(SchedulerRuns, LeavesPodsOfOthersAndGatedOnesAlone) {
  put_node("n1", "4");
  scheduler_.start();
  put_pod("other", "1", R"(,"schedulerName":"mine")");
  put_pod("gated", "1", R"(,"schedulingGates":[{"name":"g"}])");
  settle();
  EXPECT_EQ(bound(), Names{});
  put_pod("gated", "1");
  settle();
  EXPECT_EQ(bound(), Names{"gated"});
}

TEST_F(SchedulerRuns, StopsAndStartsWithTheLeader) {
  put_node("n1", "1");
  scheduler_.start();
  client_.hold = true;
  put_pod("a", "1");
  settle();
  scheduler_.stop();  // what is under way may still be written
  client_.release();
  settle();
  put_pod("b", "1");
  settle();
  EXPECT_EQ(bound(), Names{"a"});
  scheduler_.start();
  settle();
  EXPECT_EQ(bound(), Names{"a"});
  EXPECT_EQ(node_of("a"), "n1");
  EXPECT_TRUE(condition_of("b").starts_with("False Unschedulable"));
}

}  // namespace
}  // namespace coracle::scheduler
