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
  bool admits(InstanceBook& by, std::string_view instance) {
    const api::ObjectRef node = cluster.state().get(api::kNode, {}, "gw");
    const Result<> admitted = by.admit(*node, "id", instance);
    world.run_for(seconds(1));
    return static_cast<bool>(admitted);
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

}  // namespace
}  // namespace coracle::cluster
