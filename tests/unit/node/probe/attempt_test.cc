// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/probe/attempt.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::node {
namespace {

Deed action_with_host(std::string_view type, const std::string& host) {
  const std::string text = join({R"({")", type, R"(":{"port":80,"host":")", host, R"("}})"});
  json::Tree tree;
  EXPECT_TRUE(tree.parse(text));
  return read_deed(tree.root(), {}, "10.42.0.2");
}

TEST(ProbeAction, KeepsTheLongestHostNameButOnlyTheStartOfAnOversizedOne) {
  const std::string longest = std::string(253, 'a') + ".";
  for (const std::string_view type : {"httpGet", "tcpSocket"}) {
    EXPECT_EQ(action_with_host(type, longest).endpoint.host, longest);
    const Deed oversized = action_with_host(type, std::string(1'000'000, 'a'));
    EXPECT_GT(oversized.endpoint.host.size(), longest.size());
    EXPECT_LT(oversized.endpoint.host.size() + oversized.url.size(), 4096U);
  }
}

}  // namespace
}  // namespace coracle::node
