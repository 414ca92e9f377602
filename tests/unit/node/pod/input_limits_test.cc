// SPDX-License-Identifier: GPL-2.0-or-later
// What the node derives from a Pod is bounded, and a Pod beyond a bound fails alone.
#include <gtest/gtest.h>

#include "base/bytes.h"
#include "node/host/run_share.h"
#include "node/runtime/environment.h"
#include "port/sim/world.h"
#include "storage/node/volumes/volumes.h"
#include "tests/unit/node/fakes.h"

namespace coracle::node {
namespace {

// Each # becomes the number of the copy.
std::string numbered_copies(std::string_view pattern, size_t count) {
  std::string text;
  for (size_t i = 0; i < count; ++i) {
    for (const char c : pattern)
      text += c == '#' ? std::to_string(i) : std::string(1, c);
  }
  return text;
}

class InputLimits : public ::testing::Test {
 protected:
  InputLimits() {
    world_.machine().disk().faults().capacity = 16 << 20;
    for (const char* name : {"a", "b"}) {
      cluster_.put(api::kConfigMap, join({"metadata: {name: ", name, ", namespace: d}\n",
                                          "data: {k: v, big: ", std::string(1'000'000, 'x'), "}"}));
    }
  }
  json::Node pod(const std::string& spec) {
    return tree_.parse_yaml(join({"{metadata: {namespace: d}, spec: {", spec, "}}"})).value();
  }
  std::string variables_error(const std::string& container) {
    const json::Node root = pod(join({"containers: [{", container, "}]"}));
    const Result<Variables> all =
        pod_variables(cluster_.state(), root, root["spec"]["containers"].first(), place_);
    return all ? "" : all.error().message;
  }
  std::string volumes_error(const std::string& uid, const std::string& volumes) {
    const Result<> prepared =
        prepare_volumes({pod(join({"volumes: [", volumes, "]"})), cluster_.state(), disk_,
                         "/data/" + uid, "/run/pods/" + uid, place_, tokens_, Wall{1}, data_});
    return prepared ? "" : prepared.error().message;
  }
  bool charges(const std::string& uid, std::string_view ns, size_t kib) {
    return charge_container_config(disk_, "/run/pods/" + uid, ns, "c", kib * 512).has_value();
  }

  port_sim::World world_{3};
  port::Disk& disk_ = world_.machine().disk();
  FakeCluster cluster_{world_.machine().clock()};
  const std::string data_ = "/data";
  const Place place_{"gw-1", "192.168.7.2", "10.42.3.2", 2000, int64_t{1} << 30};
  const std::vector<TokenText> tokens_;
  json::Tree tree_;
};

TEST_F(InputLimits, ExpansionHasOneLimitWhereverItHappens) {
  const std::string too_large =
      "the container's variables and arguments exceed the limit of 2 MiB after expansion";
  const auto doubled = [](size_t times) {
    return "env: [{name: V, value: ab}" + numbered_copies(",{name: V, value: $(V)$(V)}", times) +
           "]";
  };
  EXPECT_EQ(variables_error(doubled(16)), "");
  EXPECT_EQ(variables_error(doubled(24)), too_large);
  const std::string often = numbered_copies("$(V)", 20);
  EXPECT_EQ(variables_error(doubled(16) + ", command: [" + often + "]"), "command: " + too_large);
  EXPECT_EQ(variables_error(doubled(16) + ", args: [" + numbered_copies("$(V),", 20) + "]"),
            "args: " + too_large);
  EXPECT_EQ(variables_error(doubled(16) + ", volumeMounts: [{subPathExpr: " + often + "}]"),
            "subPathExpr: " + too_large);
  EXPECT_EQ(variables_error("envFrom: [" +
                            numbered_copies("{prefix: p#, configMapRef: {name: a}},", 3) + "]"),
            too_large);
}

TEST_F(InputLimits, IncompleteReferencesStayAsTheyAre) {
  const Variables variables = {{"A", "1"}};
  EXPECT_EQ(expand("$($(A)$(A)$$(A)$a$()$($$$", variables), "$($(A)1$(A)$a$()$($$");
}

TEST_F(InputLimits, ReadingOneObjectOftenIsFreeButAlternatingIsMetered) {
  const std::string of_a = "{name: A#, valueFrom: {configMapKeyRef: {name: a, key: k}}},";
  const std::string of_b = "{name: B#, valueFrom: {configMapKeyRef: {name: b, key: k}}},";
  EXPECT_EQ(variables_error("env: [" + numbered_copies(of_a, 200) + "]"), "");
  EXPECT_EQ(variables_error("env: [" + numbered_copies(of_a + of_b, 100) + "]"),
            "the references to ConfigMaps, Secrets and files exceed the limit of 32 MiB read");
}

TEST_F(InputLimits, APodBeyondItsShareOfTheRunDirectoryLeavesNothingThere) {
  const std::string volume = "{name: v#, configMap: {name: a}},";
  const std::string error = volumes_error("greedy", numbered_copies(volume, 20));
  EXPECT_TRUE(error.ends_with("run directory, which exceeds its present limit of 4224 KiB"))
      << error;
  EXPECT_EQ(disk_.list("/run/pods/greedy/volumes")->size(), 0u);
  EXPECT_EQ(volumes_error("modest", numbered_copies(volume, 4)), "");
}

TEST_F(InputLimits, OneNamespaceLeavesAPartOfTheRunDirectoryToOthers) {
  size_t accepted = 0;
  for (size_t i = 0; i < 40; ++i)
    accepted += charges("p" + std::to_string(i), "greedy", 384) ? 1 : 0;
  EXPECT_EQ(accepted, 23u) << "three quarters of 8 MiB, at a little over 256 KiB each";
  EXPECT_TRUE(charges("small", "greedy", 100)) << "it is within the minimum";
  EXPECT_TRUE(charges("other", "other", 1024));
  ASSERT_TRUE(disk_.remove_tree("/run/pods/p0"));
  ASSERT_TRUE(disk_.remove_tree("/run/pods/other"));
  EXPECT_TRUE(charges("next", "greedy", 384)) << "a charge goes with its Pod's directory";
}

TEST_F(InputLimits, ThePoolFollowsTheDaemonsMemoryLimit) {
  world_.machine().disk().faults().capacity = uint64_t{1} << 30;
  EXPECT_TRUE(charges("before", "d", 20 * 1024));
  ASSERT_TRUE(disk_.remove_tree("/run/pods/before"));
  for (const char* directory : {"/proc/self", "/sys/fs/cgroup/a/b"})
    ASSERT_TRUE(disk_.make_directories(directory));
  ASSERT_TRUE(disk_.write_file("/proc/self/cgroup", "0::/a/b\n", 0644));
  ASSERT_TRUE(disk_.write_file("/sys/fs/cgroup/a/memory.max", "67108864\n", 0644));
  EXPECT_FALSE(charges("after", "d", 9 * 1024));
  EXPECT_TRUE(charges("after", "d", 8 * 1024));
}

TEST_F(InputLimits, VolumesAndTokensAreCounted) {
  EXPECT_EQ(volumes_error("p", numbered_copies("{name: v#, emptyDir: {}},", 1025)),
            "the Pod exceeds the limit of 1024 volumes");
  const std::string tokens = numbered_copies(
      "{name: v#, projected: {sources: [{serviceAccountToken: {audience: a#}}]}},", 65);
  EXPECT_EQ(volumes_error("p", tokens),
            "the Pod exceeds the limit of 64 different ServiceAccount tokens");
  EXPECT_TRUE(tokens_wanted(pod("volumes: [" + tokens + "]")).empty());
}

}  // namespace
}  // namespace coracle::node
