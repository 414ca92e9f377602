// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/instance_book.h"

#include <gtest/gtest.h>

#include "base/log.h"
#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::cluster {
namespace {

struct InstanceBookTest : ::testing::Test {
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
    cluster.put(api::kNode, "metadata: {name: gw}");
  }
  bool admits(InstanceBook& by, std::string_view instance, std::string_view address = "192.0.2.9") {
    const api::ObjectRef node = cluster.state().get(api::kNode, {}, "gw");
    const Result<> admitted = by.admit(*node, "id", instance, address);
    world.run_for(seconds(1));
    return static_cast<bool>(admitted);
  }
  void report(const std::string& address, const std::string& ready) {
    json::Tree status;
    json::Tree tree;
    const json::Node node = cluster.state().get(api::kNode, {}, "gw")->parse(tree);
    node.set("status",
             *status.parse_yaml("{conditions: [{type: Ready, status: '" + ready +
                                "'}], addresses: [{type: InternalIP, address: " + address + "}]}"));
    cluster.put(api::kNode, json::write(node));
  }

  port_sim::World world{3};
  node::FakeCluster cluster{world.machine().clock()};
  InstanceBook book{cluster, world.machine().clock()};
  InstanceBook of_another_server{cluster, world.machine().clock()};
};

TEST_F(InstanceBookTest, ARestartTakesThePlaceOfTheRunBefore) {
  EXPECT_TRUE(admits(book, "1-aa"));
  EXPECT_TRUE(admits(book, "2-bb"));
  EXPECT_TRUE(admits(of_another_server, "2-bb"));
  EXPECT_FALSE(admits(of_another_server, "1-aa")) << "the Node repeats the latest";
  EXPECT_TRUE(admits(book, "")) << "who does not say is not judged";
}

TEST_F(InstanceBookTest, ACopyIsRefusedAndNamedOnce) {
  EXPECT_TRUE(admits(book, "5-aa"));
  EXPECT_FALSE(admits(book, "5-bb")) << "the same start, drawn by another";
  EXPECT_FALSE(admits(book, "5-bb"));
  EXPECT_TRUE(admits(book, "5-aa"));
  ASSERT_EQ(cluster.events.size(), 1u);
  EXPECT_TRUE(cluster.events[0].starts_with("IdentityCopied: "));
  EXPECT_FALSE(admits(book, "nonsense"));
}

TEST_F(InstanceBookTest, ARestoredCardIsAdmittedAtOnceAtTheAddressOfTheNode) {
  report("192.0.2.1", "True");
  EXPECT_TRUE(admits(book, "7-aa", "192.0.2.1"));
  EXPECT_FALSE(admits(book, "3-bb", "192.0.2.2"));
  EXPECT_TRUE(admits(of_another_server, "3-cc", "192.0.2.1"));
  EXPECT_TRUE(admits(book, "3-cc", "192.0.2.1"));
  EXPECT_TRUE(admits(book, "4-dd", "192.0.2.2")) << "it counts on from its own number";
  EXPECT_FALSE(admits(of_another_server, "3-cc", "192.0.2.1"))
      << "although the Node still has that address";
}

TEST_F(InstanceBookTest, OneOfTwoRestoredCardsTakesOverALostNode) {
  EXPECT_TRUE(admits(book, "7-aa", "192.0.2.1"));
  EXPECT_FALSE(admits(book, "3-bb", "192.0.2.2"));
  world.run_for(seconds(40));
  report("192.0.2.1", "False");
  EXPECT_FALSE(admits(book, "3-bb", "192.0.2.2")) << "not ready, but alive";
  report("192.0.2.1", "Unknown");
  EXPECT_TRUE(admits(book, "3-bb", "192.0.2.2"));
  EXPECT_FALSE(admits(book, "3-cc", "192.0.2.3"));
  EXPECT_FALSE(admits(of_another_server, "3-cc", "192.0.2.3"));
}

}  // namespace
}  // namespace coracle::cluster
