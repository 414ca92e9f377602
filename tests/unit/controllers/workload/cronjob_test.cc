// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "controllers/rows.h"
#include "tests/unit/controllers/census_of.h"

namespace coracle::controllers {
namespace {

class CronJobTest : public ::testing::Test, protected Ages {
  Duration since_change(const api::Object&) const override { return {}; }
};

TEST_F(CronJobTest, ManyMissingJobsCauseFewEvents) {
  json::Tree tree;
  const json::Node cron =
      tree.parse(R"({"metadata":{"name":"a","namespace":"d"},"spec":{"suspend":true}})").value();
  for (int at = 0; at < 100; ++at)
    cron.object("status").array("active").append_object().set("name", "gone");
  testing::Cluster cluster{Wall{}};
  cluster.put(api::kCronJob, cron);
  const Census census = testing::census_of(cluster);
  api::Key key;
  key.ns = "d";
  key.name = "a";
  const api::Plan plan =
      kCronJobController.plan({cluster, cluster.now, *this, census, {}}, key).value();
  EXPECT_EQ(plan.notes.size(), 16u);
  ASSERT_EQ(plan.calls.size(), 1u);
  EXPECT_FALSE(cluster.apply(plan.calls[0]).value()->parse(tree)["status"]["active"]);
}

}  // namespace
}  // namespace coracle::controllers
