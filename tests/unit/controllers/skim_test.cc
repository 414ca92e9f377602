// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/skim.h"

#include <gtest/gtest.h>

#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::controllers {
namespace {

api::ObjectRef pod(std::string_view metadata, std::string_view spec, std::string_view status = {}) {
  const auto made = api::make_object(
      api::kPod,
      join({R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"a","namespace":"d","uid":"u")",
            metadata, R"(},"spec":{)", spec, R"(},"status":{)", status, "}}"}),
      1);
  EXPECT_TRUE(made);
  return made ? *made : api::ObjectRef();
}

bool is_news(const api::ObjectRef& before, const api::ObjectRef& after) {
  return is_news_of_pod({api::ChangeType::kModified, 2, before, after});
}

TEST(Skim, FindsTheNodeWhateverElseIsCalledSo) {
  constexpr std::string_view kLabels = R"(,"labels":{"nodeName":"label"})";
  constexpr std::string_view kNode = R"("nodeName":"n1")";
  constexpr std::string_view kSelector = R"("nodeSelector":{"nodeName":"wanted"})";
  EXPECT_EQ(api::node_of(*pod("", "")), "");
  EXPECT_EQ(api::node_of(*pod("", kNode)), "n1");
  EXPECT_EQ(api::node_of(*pod(kLabels, "")), "");
  EXPECT_EQ(api::node_of(*pod(kLabels, kNode)), "n1");
  EXPECT_EQ(api::node_of(*pod("", kSelector)), "");
  EXPECT_EQ(api::node_of(*pod("", join({kSelector, ",", kNode}))), "n1");
  EXPECT_EQ(api::node_of(*pod("", R"("affinity":{"x":{"matchLabels":{"nodeName":"other"}}})")), "");
}

TEST(Skim, AnObjectKnowsWhereItsMetadataEndsAndWhetherItHasOwners) {
  constexpr std::string_view kOwned = R"(,"ownerReferences":[{"uid":"o"}])";
  EXPECT_EQ(pod(kOwned, R"("a":1)")->after_metadata(), R"(},"spec":{"a":1},"status":{}})");
  EXPECT_TRUE(pod(kOwned, "")->has_owners());
  EXPECT_FALSE(pod(R"(,"ownerReferences":[])", "")->has_owners());
  EXPECT_FALSE(pod("", kOwned.substr(1))->has_owners());
}

TEST(Skim, TellsBindingsFromNews) {
  constexpr std::string_view kPending = R"("phase":"Pending")";
  const api::ObjectRef before = pod(R"(,"labels":{"app":"web"})", "", kPending);
  constexpr std::string_view kBound =
      R"("phase":"Pending","conditions":[{"type":"PodScheduled","status":"True"}])";
  EXPECT_FALSE(is_news(before, pod(R"(,"labels":{"app":"web"})", R"("nodeName":"n1")", kBound)));
  EXPECT_FALSE(is_news(before, pod(R"(,"generation":2,"labels":{"app":"web"})", "", kPending)));
  EXPECT_TRUE(is_news(before, pod(R"(,"labels":{"app":"db"})", "", kPending)));
  EXPECT_TRUE(is_news(before, pod(R"(,"labels":{"app":"web"})", "", R"("phase":"Running")")));
  EXPECT_TRUE(is_news(
      before, pod(R"(,"labels":{"app":"web"})", "", R"("phase":"Pending","podIP":"10.42.0.2")")));
  EXPECT_TRUE(is_news(before, pod(R"(,"labels":{"app":"web"})", "",
                                  R"("phase":"Pending","conditions":[{"type":"Ready"}])")));
  EXPECT_TRUE(is_news_of_pod({api::ChangeType::kDeleted, 2, before, before}));
}

TEST(Skim, ReadsTheHeadAlone) {
  json::Tree tree;
  const api::ObjectRef object = pod(R"(,"annotations":{"spec":"x"})", R"("nodeName":"n1")");
  const json::Node head = parse_head(*object, tree);
  EXPECT_EQ(head["metadata"]["annotations"]["spec"].string(), "x");
  EXPECT_FALSE(head["spec"]);
}

}  // namespace
}  // namespace coracle::controllers
