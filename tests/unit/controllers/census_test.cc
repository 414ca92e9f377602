// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/census.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "tests/unit/controllers/census_of.h"
#include "tests/unit/controllers/manifest.h"

namespace coracle::controllers {
namespace {

// The names of those that are looked at for a pod with these labels.
std::string services_for(const testing::Cluster& cluster,
                         const Census& census,
                         const char* labels) {
  json::Tree tree;
  std::string names;
  for (const api::ObjectRef& service : census.services_for(cluster, "d", *tree.parse(labels)))
    names += join({service->name(), " "});
  return names;
}

TEST(Census, FindsFewServicesForAPodAmongManyOfARelease) {
  testing::Cluster cluster(Wall{1});
  for (const char* each : {"a", "b", "c", "d"}) {
    const std::string selector = join({R"( app=shop spec={"selector":{"part":")", each, R"("}})"});
    ASSERT_TRUE(testing::put_line(cluster, join({"service d/", each, selector})));
  }
  ASSERT_TRUE(testing::put_line(cluster, "service e/a app=shop"));
  Census census = testing::census_of(cluster);
  EXPECT_EQ(services_for(cluster, census, R"({"part":"c"})"), "c ");
  EXPECT_EQ(services_for(cluster, census, R"({"app":"shop","part":"c"})"), "a c ");
  EXPECT_EQ(services_for(cluster, census, R"({"app":"other"})"), "");

  cluster.take_changes();
  ASSERT_TRUE(testing::put_line(cluster, "service d/c app=other"));
  for (const api::Change& change : cluster.take_changes())
    census.see({change, census});
  EXPECT_EQ(services_for(cluster, census, R"({"part":"c"})"), "");
  EXPECT_EQ(services_for(cluster, census, R"({"app":"other"})"), "c ");
}

TEST(Relations, FindPodsByTheLabelsThatTheyHaveNow) {
  testing::Cluster cluster(Wall{1});
  const auto with = [&](const char* selector) {
    std::string names;
    for (const api::Related group : api::by_labels(cluster, api::Relation::kLabelledPod, api::kPod,
                                                   "d", *api::LabelSelector::parse(selector))) {
      api::for_each_related_key(cluster, group, nullptr, [&](const api::Key& key) {
        names += key.name + " ";
        return true;
      });
    }
    return names;
  };
  for (const char* line : {"pod d/b labels=app:web", "pod d/a labels=app:web,part:x",
                           "pod e/c labels=app:web", "pod d/plain labels=x:y"})
    ASSERT_TRUE(testing::put_line(cluster, line));
  EXPECT_EQ(with("app=web"), "a b ");
  EXPECT_EQ(with("!app"), "a b plain ") << "only candidates";
  ASSERT_TRUE(testing::put_line(cluster, "pod d/b labels=app:other"));
  EXPECT_EQ(with("app=web"), "a ");
  cluster.remove(*cluster.get(api::kPod, "d", "a"));
  EXPECT_EQ(with("app in (web,other)"), "b ");
}

}  // namespace
}  // namespace coracle::controllers
