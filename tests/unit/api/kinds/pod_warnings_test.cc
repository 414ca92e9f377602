// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "api/kind.h"
#include "json/tree.h"

namespace coracle::api {
namespace {

// The port numbers repeat after `distinct` ones.
std::string warnings_of_ports(int count, int distinct) {
  json::Tree tree;
  const json::Node container =
      tree.make_object().object("spec").array("containers").append_object();
  tree.root().object("metadata").set("name", "a");
  for (int at = 0; at < count; ++at)
    container.array("ports").append_object().set("containerPort", 1 + at % distinct);
  std::string warnings;
  kPod.warn(tree.root(), warnings);
  return warnings;
}

TEST(PodWarnings, AreBounded) {
  EXPECT_EQ(warnings_of_ports(4001, 4000),
            "spec.containers[0].ports[4000]: duplicate port definition with "
            "spec.containers[0].ports[0]");
  EXPECT_EQ(warnings_of_ports(5001, 5000), "");
  EXPECT_LT(warnings_of_ports(50'000, 1).size(), 70'000u);
}

}  // namespace
}  // namespace coracle::api
