// SPDX-License-Identifier: GPL-2.0-or-later
// The allocation of ResourceClaims, and how it takes turns with extended resources.
#include <gtest/gtest.h>

#include "api/device/kinds.h"
#include "base/bytes.h"
#include "port/sim/world.h"
#include "scheduler/scheduler.h"
#include "tests/unit/controllers/cluster.h"

namespace coracle::scheduler {
namespace {

class Claims : public ::testing::Test {
 protected:
  Claims() {
    scheduler_.start();
    put(api::kNode,
        "{metadata: {name: 'n'}, status: {allocatable: {pods: '10', coracle.io/serial: '2'}}}");
    put(api::kDeviceClass, "{metadata: {name: all}}");
    publish("", "");
  }

  void put(const api::Kind& kind, const std::string& yaml) {
    json::Tree tree;
    const Result<json::Node> object = tree.parse_yaml(yaml);
    ASSERT_TRUE(object) << yaml;
    cluster_.put(kind, *object);
    client_.tell();
  }

  // The node has the devices a and b, with these taints.
  void publish(std::string_view of_a, std::string_view of_b) {
    const auto device = [](std::string_view name, std::string_view taint) {
      return join({"{name: ", name, ", attributes: {resource: {string: coracle.io/serial}, ",
                   "serial: {string: ", name, "}, example.com/firmware: {version: 1.2.0}}, ",
                   "capacity: {memory: {value: 1Gi}}, taints: [", taint, "]}"});
    };
    put(api::kResourceSlice,
        join({"{metadata: {name: s}, spec: {driver: coracle.io, nodeName: 'n', pool: {name: 'n'}, ",
              "devices: [", device("a", of_a), ", ", device("b", of_b), "]}}"}));
  }

  static std::string request(std::string_view name,
                             std::string_view selector,
                             std::string_view amount = "count: 1") {
    return join({"{name: ", name, ", exactly: {deviceClassName: all, ", amount,
                 ", selectors: [{cel: {expression: '", selector, "'}}]}},"});
  }

  void claim(std::string_view name, const std::string& requests) {
    put(api::kResourceClaimKind, join({"{metadata: {namespace: d, name: ", name,
                                       "}, spec: {devices: {requests: [", requests, "]}}}"}));
  }

  void pod(std::string_view name, std::string_view claim_name, std::string_view count = "0") {
    const std::string entry = join({"{name: c, resourceClaimName: ", claim_name, "}"});
    put(api::kPod,
        join({"{metadata: {namespace: d, name: ", name, "}, spec: {resourceClaims: [",
              claim_name.empty() ? "" : entry, "], containers: [{name: c, resources: {requests: ",
              "{coracle.io/serial: '", count, "'}}}]}}"}));
  }

  // Its node, or else why it has none.
  std::string outcome(std::string_view name) {
    world_.run_for(seconds(15));
    json::Tree tree;
    const json::Node object = cluster_.get(api::kPod, "d", name)->parse(tree);
    const std::string_view why = object["status"]["conditions"].first()["message"].string();
    return std::string(object["spec"]["nodeName"].string(why.substr(0, why.find(" preemption"))));
  }

  // "request=device ... for POD ..."
  std::string allocation(std::string_view name) {
    json::Tree tree;
    const json::Node status =
        cluster_.get(api::kResourceClaimKind, "d", name)->parse(tree)["status"];
    std::string text;
    for (const json::Node result : status["allocation"]["devices"]["results"])
      text += join({result["request"].string(), "=", result["device"].string(), " "});
    text += "for";
    for (const json::Node consumer : status["reservedFor"])
      text += join({" ", consumer["name"].string()});
    return text;
  }

  static constexpr std::string_view kIsA = R"(device.attributes["coracle.io"].serial == "a")";
  static constexpr std::string_view kNone =
      "0/1 nodes are available: 1 cannot allocate all claims.";

  port_sim::World world_{1};
  port_sim::Machine& machine_ = world_.machine();
  testing::Cluster cluster_{machine_.clock().wall()};
  testing::ClusterClient client_{cluster_, machine_.clock()};
  Scheduler scheduler_{client_, machine_.clock(), machine_.random()};
};

TEST_F(Claims, AnEarlierRequestLeavesTheDeviceThatALaterOneNeeds) {
  claim("c", request("any", "true") + request("one", kIsA));
  pod("p", "c");
  EXPECT_EQ(outcome("p"), "n");
  EXPECT_EQ(allocation("c"), "any=b one=a for p");
}

TEST_F(Claims, AllSelectorsOfAPodShareOneBudget) {
  const std::string_view list = "[0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19]";
  const std::string costly =
      join({list, ".all(a, ", list, ".all(b, ", list, ".all(c, a + b + c >= 0)))"});
  std::string many;
  for (int i = 0; i < 8; ++i)
    many += join({"{cel: {expression: '", costly, "'}},"});
  claim("many",
        join({"{name: r, exactly: {deviceClassName: all, count: 1, selectors: [", many, "]}}"}));
  pod("p", "many");
  EXPECT_EQ(outcome("p"),
            "0/1 nodes are available: resourceclaim \"many\": request r: the Pod's claims and "
            "device selectors exceed the total cost limit of 400000.");
  claim("one", request("r", costly));
  pod("q", "one");
  EXPECT_EQ(outcome("q"), "n");
}

TEST_F(Claims, TwoClaimsInOneTurnDoNotGetOneDevice) {
  claim("c", request("r", kIsA));
  claim("e", request("r", kIsA));
  pod("p", "c");
  pod("q", "e");
  pod("r", "c");
  EXPECT_EQ(outcome("q"), kNone);
  EXPECT_EQ(allocation("c"), "r=a for r p");
  EXPECT_EQ(allocation("e"), "for");
}

TEST_F(Claims, AllMeansThatNoMatchingDeviceMayBeTaken) {
  publish("{key: coracle.io/in-use, value: x, effect: NoSchedule}", "");
  claim("c", request("r", "true", "allocationMode: All"));
  pod("p", "c");
  EXPECT_EQ(outcome("p"), kNone);
  publish("", "");
  EXPECT_EQ(outcome("p"), "n");
  EXPECT_EQ(allocation("c"), "r=a r=b for p");
}

TEST_F(Claims, SelectorsSeeDomainsVersionsAndQuantities) {
  claim("c", request("r", R"(device.driver == "coracle.io" && !has(device.attributes["x.org"].y) &&
      device.attributes["example.com"].firmware.isGreaterThan(semver("1.1.9")) &&
      device.capacity["coracle.io"].memory.compareTo(quantity("1024Mi")) == 0)"));
  pod("p", "c");
  EXPECT_EQ(outcome("p"), "n");
  claim("e", request("r", R"(device.attributes["coracle.io"].colour == "red")"));
  pod("q", "e");
  EXPECT_EQ(outcome("q"),
            "0/1 nodes are available: resourceclaim \"e\": request r: CEL runtime error: no such "
            "key: colour.");
}

TEST_F(Claims, AClaimWaitsUntilTheNodeShowsWhatAnExtendedResourceGot) {
  pod("p", "", "1");
  EXPECT_EQ(outcome("p"), "n");
  claim("c", request("r", "true"));
  pod("q", "c");
  EXPECT_EQ(outcome("q"),
            "0/1 nodes are available: 1 node(s) are still choosing devices for other Pods.");
  publish("{key: coracle.io/in-use, value: p-uid, effect: NoSchedule}", "");
  EXPECT_EQ(outcome("q"), "n");
  EXPECT_EQ(allocation("c"), "r=b for q");
}

TEST_F(Claims, AnExtendedResourceWaitsUntilTheNodeKnowsOfAClaim) {
  claim("c", request("r", kIsA));
  pod("p", "c");
  pod("q", "", "1");
  EXPECT_EQ(outcome("q"),
            "0/1 nodes are available: 1 node(s) are still preparing a claim on coracle.io/serial.");
  publish("{key: coracle.io/claimed, effect: NoSchedule}", "");
  EXPECT_EQ(outcome("q"), "n");
  pod("r", "", "1");
  EXPECT_EQ(outcome("r"), "0/1 nodes are available: 1 Insufficient coracle.io/serial.");
}

TEST_F(Claims, OnePodMayUseBothWaysIfTheDevicesSuffice) {
  claim("c", request("r", "true"));
  pod("p", "c", "2");
  EXPECT_EQ(outcome("p"), kNone);
  pod("q", "c", "1");
  EXPECT_EQ(outcome("q"), "n");
}

TEST_F(Claims, APodThatFitsNowhereGivesUpItsAllocation) {
  cluster_.refused_kind = &api::kPod;
  claim("c", request("r", kIsA));
  pod("p", "c");
  EXPECT_NE(outcome("p"), "n");
  EXPECT_EQ(allocation("c"), "r=a for p");
  put(api::kNode, "{metadata: {name: 'n'}, spec: {unschedulable: true}}");
  EXPECT_EQ(outcome("p"), "0/1 nodes are available: 1 node(s) were unschedulable.");
  EXPECT_EQ(allocation("c"), "for");
}

TEST_F(Claims, DevicesOfOtherDriversAreNotAllocated) {
  put(api::kResourceSlice,
      "{metadata: {name: gpus}, spec: {driver: example.com, nodeName: 'n', pool: {name: 'n'}, "
      "devices: [{name: gpu}]}}");
  claim("c", request("r", R"(device.driver == "example.com")"));
  pod("p", "c");
  EXPECT_EQ(outcome("p"),
            "0/1 nodes are available: 1 cannot allocate all claims (Coracle supports no DRA driver "
            "but coracle.io).");
}

}  // namespace
}  // namespace coracle::scheduler
