// SPDX-License-Identifier: GPL-2.0-or-later
// Which objects of manifests may be deleted, and the requests that apply them.
#include <gtest/gtest.h>

#include "api/crd/custom_kinds.h"
#include "api/skim.h"
#include "manifests/controller/data_holders.h"
#include "manifests/controller/manifest_objects.h"
#include "tests/unit/apiserver/memory_store.h"

namespace coracle::cluster {
namespace {

class PruningTest : public testing::Test {
 protected:
  static const api::Kind& custom(const char* plural, const char* name, bool is_served = true) {
    api::CustomKind* kind = api::intern_custom_kind("a.io", plural, "v1", name, true);
    kind->served = is_served;
    return *kind;
  }
  static api::Key key(const api::Kind& kind, std::string_view path) {
    return store::MemoryStore::key_of(kind, path);
  }
  api::ObjectRef put(const api::Kind& kind,
                     std::string_view path,
                     std::string_view owner = {},
                     std::string_view prune = {}) {
    return state.put(
        kind, path,
        join({"metadata: {ownerReferences: [{uid: uid-", owner,
              "}], annotations: {coracle.io/manifest: f, coracle.io/prune: '", prune, "'}}"}));
  }
  ManifestObjectId define(const char* file,
                          const api::Kind& kind,
                          std::string_view path,
                          std::string_view prune = {}) {
    const api::ObjectRef object = put(kind, path, {}, prune);
    return *records[file]
                .objects
                .insert({std::string(kind.group), std::string(kind.name), std::string(object->ns()),
                         std::string(object->name())})
                .first;
  }
  // The names that are deleted when file "f" defines only `kept`.
  std::string pruned(const std::set<ManifestObjectId>& kept = {}) {
    records["f"].digest = records["live"].digest = "1";
    plan = plan_prune(state, records, "f", kept);
    std::set<std::string> sorted;
    for (const api::Call& call : plan.deletions)
      sorted.insert(call.key.name);
    std::string names;
    for (const std::string& name : sorted)
      names += join({names.empty() ? "" : " ", name});
    return names;
  }
  static api::ManifestObject manifest(const api::Kind& kind, std::string_view metadata = {}) {
    return api::parse_manifest(join({"{apiVersion: ", api::group_version(kind), ", kind: ",
                                     kind.name, ", metadata: {name: x, ", metadata, "}}"}))
        ->front();
  }

  const api::Kind& gadget = custom("gadgets", "Gadget");
  const api::Kind& widget = custom("widgets", "Widget");
  const api::Kind& definition = api::kCustomResourceDefinition;
  const api::Kind& claim = api::kPersistentVolumeClaim;
  store::MemoryStore state;
  ManifestRecords records;
  PrunePlan plan;
};

TEST_F(PruningTest, DeletesOnlyWhatAManifestCreatedAndNoneDefines) {
  const ManifestObjectId kept = define("f", api::kSecret, "ns/kept");
  for (const char* path : {"ns/dropped", "ns/adopted", "ns/gone", "ns/moved"})
    define("f", api::kSecret, path);
  define("f", api::kSecret, "ns/refuses", "false");
  define("live", api::kSecret, "ns/moved");
  define("removed", api::kSecret, "ns/dropped");
  define("unrelated", api::kSecret, "ns/kept");
  records["unrelated"].digest = "1";
  for (auto& [name, record] : records)
    record.objects.insert({"b.io", "Unknown", "", "x"});
  state.put(api::kSecret, "ns/adopted");
  state.erase(api::kSecret, "ns/gone");
  ASSERT_EQ(pruned({kept}), "dropped");
  EXPECT_EQ(plan.deletions[0].verb, api::CallVerb::kDelete);
  EXPECT_EQ(plan.deletions[0].expected_uid, "uid-dropped");
  EXPECT_EQ(plan.deletions[0].propagation, api::Propagation::kBackground);
  EXPECT_EQ(plan.other_files, std::set<std::string>{"live"});
}

TEST_F(PruningTest, WebhooksAreAppliedLastAndDeletedFirst) {
  for (const api::Kind* kind : api::all_kinds())
    define("f", *kind, kind->namespaced ? "ns/x" : "x");
  pruned();
  ASSERT_GT(plan.deletions.size(), 2u);
  for (const size_t at : {0u, 1u})
    EXPECT_TRUE(plan.deletions[at].key.kind->name.ends_with("WebhookConfiguration"));
  int last = -1;
  for (const api::Kind* kind :
       {&definition, &api::kSecret, &api::kPod, plan.deletions[0].key.kind}) {
    EXPECT_GT(apply_rank(manifest(*kind)), last);
    last = apply_rank(manifest(*kind));
  }
}

TEST_F(PruningTest, AnObjectOfAnotherFileKeepsItsNamespaceAndDefinition) {
  define("f", api::kNamespace, "ns", "true");
  define("f", definition, "widgets.a.io", "true");
  define("f", definition, "gadgets.a.io");
  define("live", widget, "ns/w");
  EXPECT_EQ(pruned(), "gadgets.a.io");
}

TEST_F(PruningTest, AClaimKeepsItselfAndItsNamespaceUnlessOneAsksForPruning) {
  define("f", claim, "ns/c");
  define("f", api::kNamespace, "ns");
  define("f", api::kNamespace, "empty");
  EXPECT_EQ(pruned(), "empty");
  ASSERT_EQ(plan.kept.size(), 2u);
  std::ranges::sort(plan.kept);
  EXPECT_TRUE(plan.kept[0].starts_with(R"(kept Namespace "ns", because it contains a claim;)"));
  EXPECT_TRUE(plan.kept[1].starts_with(R"(kept PersistentVolumeClaim "ns/c", because it holds)"));
  put(api::kNamespace, "ns", {}, "true");
  EXPECT_EQ(pruned(), "empty ns");
  EXPECT_TRUE(plan.kept.empty());
  put(api::kNamespace, "ns");
  put(claim, "ns/c", {}, "true");
  EXPECT_EQ(pruned(), "c empty ns");
}

TEST_F(PruningTest, CustomObjectsAreDataUnlessTheyArePrunedToo) {
  define("f", api::kNamespace, "ns");
  define("f", definition, "widgets.a.io");
  define("f", gadget, "ns/g");
  put(widget, "ns/w");
  EXPECT_EQ(pruned(), "g");
  state.erase(gadget, "ns/g");
  EXPECT_EQ(pruned(), "");
  define("removed", widget, "ns/w");
  EXPECT_EQ(pruned(), "ns widgets.a.io");
}

TEST_F(PruningTest, ANamesakeOfANamespaceOrDefinitionContainsNothing) {
  put(widget, "ns/w", {}, "false");
  put(claim, "ns/c", {}, "false");
  define("f", api::kClusterRole, "ns");
  define("f", api::kClusterRole, "widgets.a.io");
  EXPECT_EQ(pruned(), "ns widgets.a.io");
}

TEST_F(PruningTest, AnOwnerHoldsTheDataOfItsDependentsExceptThroughAPod) {
  define("f", api::kSecret, "ns/top");
  put(api::kSecret, "ns/top", "middle");
  put(api::kConfigMap, "ns/middle", "top");
  put(api::kService, "ns/last", "middle");
  put(api::kPod, "ns/p", "top");
  put(claim, "ns/ephemeral", "p");
  EXPECT_EQ(pruned(), "top");
  EXPECT_EQ(data_held_by(state, key(api::kPod, "ns/p"), {}), "");
  for (const api::Kind* kind : {&api::kPersistentVolume, &api::kNamespace, &definition}) {
    put(*kind, "data", "middle");
    EXPECT_EQ(pruned(), "") << kind->name;
    state.erase(*kind, "data");
  }
}

TEST_F(PruningTest, AnObjectThatRefusesPruningKeepsAllThatWouldTakeIt) {
  define("f", api::kNamespace, "ns", "true");
  define("f", definition, "widgets.a.io", "true");
  define("f", api::kClusterRole, "top", "true");
  put(api::kSecret, "ns/middle", "top");
  put(widget, "ns/w", "middle", "false");
  EXPECT_EQ(pruned(), "");
  EXPECT_EQ(protected_object_of(state, key(api::kClusterRole, "top")),
            R"(it would take Widget "w" with it, which has coracle.io/prune: "false")");
  put(widget, "ns/w", {}, "false");
  EXPECT_EQ(pruned(), "top");
  put(widget, "ns/w");
  put(api::kSecret, "ns/s", {}, "false");
  EXPECT_EQ(pruned(), "top widgets.a.io");
}

TEST_F(PruningTest, TheDependentsOfACustomObjectGoWithItsDefinition) {
  define("f", definition, "widgets.a.io", "true");
  put(widget, "ns/w");
  put(api::kSecret, "ns/s", "w", "false");
  EXPECT_EQ(pruned(), "");
}

TEST_F(PruningTest, AnUnreadableObjectCountsAsDataAndAsProtected) {
  define("f", api::kNamespace, "ns");
  define("f", api::kNamespace, "intact");
  define("f", api::kClusterRole, "top", "true");
  state.damage(put(api::kSecret, "ns/s", "top"));
  EXPECT_EQ(pruned(), "intact");
  EXPECT_EQ(data_held_by(state, key(api::kClusterRole, "top"), {}),
            "an object that it owns is unreadable");
}

TEST_F(PruningTest, DependentsBeyondTheLimitOfTheSearchCountAsProtected) {
  json::Tree tree;
  const json::Node body = put(api::kPod, "ns/0", "top")->parse(tree);
  for (int i = 1; i < 10'000; ++i) {
    body["metadata"].remove("uid");
    state.put({&api::kPod, "ns", std::to_string(i)}, body);
  }
  put(api::kJob, "ns/top");
  EXPECT_EQ(protected_object_of(state, key(api::kJob, "ns/top")), "");
  put(api::kPod, "ns/last", "top");
  put(api::kSecret, "ns/s", "0", "false");
  EXPECT_EQ(protected_object_of(state, key(api::kJob, "ns/top")),
            "it would take too many objects with it to check them all");
}

TEST_F(PruningTest, OnlyAnObjectThatAManifestCreatesIsMarked) {
  const auto mark = [&] {
    const api::Call call = *apply_call(
        state, "new", manifest(api::kSecret, "annotations: {coracle.io/manifest: own}"));
    EXPECT_EQ(call.key, key(api::kSecret, "default/x"));
    return std::string(api::skim(call.body, {"metadata", "annotations", "coracle.io/manifest"}));
  };
  EXPECT_EQ(mark(), "new");
  put(api::kSecret, "default/x");
  EXPECT_EQ(mark(), "new");
  state.put(api::kSecret, "default/x");
  EXPECT_EQ(mark(), "");
}

TEST_F(PruningTest, WhatCannotBeAppliedYetIsRefused) {
  const auto refusal = [&](const api::ManifestObject& object) {
    return apply_call(state, "f", object).error().code;
  };
  EXPECT_EQ(refusal(manifest(custom("relics", "Relic", false))), Code::kNotFound);
  EXPECT_EQ(refusal(manifest(api::kSecret, "annotations: text")), Code::kBadRequest);
  state.put(api::kSecret, "default/x", "metadata: {deletionTimestamp: '2020-01-01T00:00:00Z'}");
  EXPECT_EQ(refusal(manifest(api::kSecret)), Code::kConflict);
}

TEST_F(PruningTest, OnlyStatelessObjectsAreReplacedAndOnlyForImmutableFields) {
  const auto is_replaced = [&](const api::Kind& kind, const char* field,
                               Code code = Code::kInvalid) {
    put(kind, "default/x");
    return replacing_deletion(state, manifest(kind), {code, "", {{"", "", field}}}).has_value();
  };
  EXPECT_TRUE(is_replaced(api::kJob, "spec.template"));
  EXPECT_TRUE(is_replaced(api::kDeployment, "spec.selector"));
  EXPECT_FALSE(is_replaced(api::kDeployment, "spec.template"));
  EXPECT_FALSE(is_replaced(api::kStatefulSet, "spec.selector"));
  EXPECT_FALSE(is_replaced(custom("jobs", "Job"), "spec"));
  EXPECT_FALSE(is_replaced(api::kJob, "spec", Code::kForbidden));
  put(claim, "default/c", "x");
  EXPECT_FALSE(is_replaced(api::kJob, "spec.template"));
}

}  // namespace
}  // namespace coracle::cluster
