// SPDX-License-Identifier: GPL-2.0-or-later
// An agent with so many policy peers that it resumes their watch with a checksum.
#include <set>

#include <gtest/gtest.h>

#include "client/cache.h"
#include "client/memory.h"
#include "tests/unit/daemon/simulated_cluster.h"

namespace coracle::daemon {
namespace {

class ManyPolicyPeers : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(cluster_.form(1, 1));
    for (int i = 0; i < 260; ++i)
      add_namespace("n" + std::to_string(i));
    create("/apis/networking.k8s.io/v1/namespaces/default/networkpolicies", "policy");
    cluster_.world.run_for(minutes(2));
    agent().kill();
  }

  SimulatedDevice& agent() { return cluster_[1]; }
  std::string path() { return agent().config.data_dir + "/policy-peers"; }
  void create(const std::string& collection, const std::string& name) {
    const std::string body = join({R"({"metadata":{"name":")", name, R"("},"spec":{}})"});
    EXPECT_EQ(cluster_.request(cluster_[0], "POST", collection, body).status, 201);
  }
  void add_namespace(const std::string& name) {
    create("/api/v1/namespaces", name);
    expected_.insert(name);
  }
  std::vector<api::ObjectRef> saved() {
    return *client::read_memory(agent().machine().disk(), path());
  }
  std::set<std::string> names_after_restart() {
    agent().start();
    cluster_.world.run_for(minutes(2));
    std::set<std::string> names;
    for (const api::ObjectRef& each : saved())
      names.emplace(each->name());
    return names;
  }

  SimulatedCluster cluster_;
  std::set<std::string> expected_{"default", "kube-node-lease", "kube-public", "kube-system"};
};

TEST_F(ManyPolicyPeers, ARestartKeepsThoseThatAreNotSentAgain) {
  add_namespace("new");
  ASSERT_EQ(cluster_.request(cluster_[0], "DELETE", "/api/v1/namespaces/n7").status, 200);
  expected_.erase("n7");
  cluster_.world.run_for(seconds(20));
  EXPECT_EQ(names_after_restart(), expected_);
}

// As after a restore, when the server reuses versions.
TEST_F(ManyPolicyPeers, ADifferenceThatVersionsDoNotShowIsRepaired) {
  client::Cache others;
  for (const api::ObjectRef& each : saved()) {
    if (each->name() != "n7") others.put(each);
  }
  ASSERT_TRUE(agent().machine().disk().replace_file(
      path(), client::memory_text(others, {&api::kNamespace}), 0600));
  EXPECT_EQ(names_after_restart(), expected_);
}

}  // namespace
}  // namespace coracle::daemon
