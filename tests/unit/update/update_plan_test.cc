// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kinds/update/update_plan.h"

#include <gtest/gtest.h>

#include "update/api/node_update.h"

namespace coracle::api {
namespace {

TEST(UpdateWindow, BelongsToTheDayOnWhichItStarts) {
  json::Tree tree;
  ASSERT_TRUE(tree.parse(R"({"start":"22:30","end":"04:00","days":["Sun"]})"));
  const auto is_open = [&](const std::string& time) {
    return is_in_update_window(tree.root(), parse_rfc3339("2027-01-" + time + "Z")->seconds());
  };
  for (const char* time : {"03T22:30:00", "04T00:00:00", "04T03:59:59", "10T23:00:00"})
    EXPECT_TRUE(is_open(time)) << time;
  for (const char* time : {"03T01:00:00", "03T22:29:59", "04T04:00:00", "04T23:00:00"})
    EXPECT_FALSE(is_open(time)) << time;
  ASSERT_TRUE(tree.parse(R"({"start":"00:00","end":"02:00"})"));
  EXPECT_TRUE(is_open("05T00:00:00"));
  EXPECT_FALSE(is_open("05T23:59:00"));
}

TEST(NodeUpdate, UnreadableAnnotationsOrderNothing) {
  for (const std::string& text : std::vector<std::string>{
           "x", "[]", std::string(100'000, '['),
           R"({"digest":"sha256:../../x","step":"Reboot","state":"Updated"})",
           R"({"step":"Later","state":7,"digest":"sha256:)" + std::string(64, 'a') + "\"}"}) {
    EXPECT_EQ(UpdateOrder::parse(text).step, UpdateStep::kHold);
    EXPECT_EQ(UpdateReport::parse(text).state, UpdateState::kNone);
  }
}

TEST(NodeUpdate, AProblemIsOneShortLine) {
  UpdateReport report;
  report.state = UpdateState::kFailed;
  report.attempt.digest = "sha256:" + std::string(64, 'a');
  report.problem = "\x1b\n\xff" + std::string(9999, '<');
  EXPECT_EQ(UpdateReport::parse(report.text()).problem, "   " + std::string(397, '<'));
}

}  // namespace
}  // namespace coracle::api
