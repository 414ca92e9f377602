// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "base/error_reason.h"
#include "client/answer.h"
#include "client/cache.h"
#include "client/calls.h"
#include "client/memory.h"
#include "client/needs.h"
#include "client/paths.h"
#include "client/unsaved_pods.h"
#include "port/sim/world.h"

namespace coracle::client {
namespace {

api::ObjectRef object(const api::Kind& kind, std::string_view name, uint64_t version) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.object("metadata").set("name", name);
  if (kind.namespaced) root.object("metadata").set("namespace", "d");
  return *api::seal(kind, root, version);
}

TEST(Cache, NeverGoesBackInTime) {
  Cache cache;
  EXPECT_EQ(cache.put(object(api::kPod, "a", 5))->type, api::ChangeType::kAdded);
  EXPECT_FALSE(cache.put(object(api::kPod, "a", 5)));
  EXPECT_FALSE(cache.put(object(api::kPod, "a", 4)));
  EXPECT_EQ(cache.put(object(api::kPod, "a", 7))->type, api::ChangeType::kModified);
  EXPECT_FALSE(cache.remove({&api::kPod, "d", "a"}, 6));
  EXPECT_EQ(cache.remove({&api::kPod, "d", "a"}, 8)->type, api::ChangeType::kDeleted);
  EXPECT_FALSE(cache.get(api::kPod, "d", "a"));
  EXPECT_EQ(cache.version(), 8u);
}

TEST(Cache, ListsOneKindInTheOrderOfStorageKeys) {
  Cache cache;
  for (const char* ns : {"d", "d-e", "dd"}) {
    json::Tree tree;
    const json::Node root = object(api::kPod, "a", 1)->parse(tree);
    root["metadata"].set("namespace", ns);
    cache.put(*api::seal(api::kPod, root, 1));
  }
  cache.put(object(api::kSecret, "a", 1));
  cache.put(object(api::kNode, "a", 1));
  struct Namespaces final : api::Visitor {
    bool visit(const api::ObjectRef& each) override {
      text.append(each->ns()).append(" ");
      return true;
    }
    std::string text;
  } all, one, rest;
  cache.list(api::kPod, {}, all);
  cache.list(api::kPod, "d", one);
  cache.list_after(api::kPod, api::storage_key(api::kPod, "d-e", "a"), rest);
  EXPECT_EQ(all.text, "d-e d dd ");
  EXPECT_EQ(one.text, "d ");
  EXPECT_EQ(rest.text, "d dd ");
}

TEST(Cache, ANewUidUnderAnOldNameIsADeletion) {
  const auto pod = [](std::string_view uid, uint64_t version) {
    json::Tree tree;
    const json::Node root = object(api::kPod, "a", version)->parse(tree);
    root["metadata"].set("uid", uid);
    return *api::seal(api::kPod, root, version);
  };
  Cache cache;
  cache.put(pod("first", 5));
  EXPECT_FALSE(cache.remove_replaced(*pod("first", 6)));
  EXPECT_FALSE(cache.remove_replaced(*pod("earlier", 4)));
  EXPECT_EQ(cache.remove_replaced(*pod("second", 9))->after->uid(), "first");
  EXPECT_EQ(cache.put(pod("second", 9))->type, api::ChangeType::kAdded);
}

TEST(Cache, WhatIsDoubtedGivesWayOnce) {
  Cache cache;
  for (const char* name : {"older", "same", "different", "gone"})
    cache.put(object(api::kPod, name, 9));
  cache.doubt_all();
  EXPECT_EQ(cache.put(object(api::kPod, "older", 4))->type, api::ChangeType::kModified);
  EXPECT_FALSE(cache.put(object(api::kPod, "older", 3)));
  EXPECT_FALSE(cache.put(object(api::kPod, "same", 9)));
  EXPECT_FALSE(cache.remove({&api::kPod, "d", "same"}, 5));
  json::Tree tree;
  const json::Node different = object(api::kPod, "different", 9)->parse(tree);
  different.object("spec").set("nodeName", "n");
  EXPECT_TRUE(cache.put(*api::seal(api::kPod, different, 9)));
  EXPECT_TRUE(cache.remove({&api::kPod, "d", "gone"}, 5));
}

TEST(Cache, ListsANamespaceInOrder) {
  Cache cache;
  for (const char* name : {"c", "a", "b"})
    cache.put(object(api::kPod, name, 1));
  cache.put(object(api::kNode, "n", 1));
  std::string names;
  api::for_each(cache, api::kPod, "d", [&](const api::ObjectRef& each) { names += each->name(); });
  api::for_each(cache, api::kPod, "e", [&](const api::ObjectRef& each) { names += each->name(); });
  EXPECT_EQ(names, "abc");
}

api::Change pod_change(api::ChangeType type, std::string_view yaml) {
  json::Tree tree;
  const json::Node root = *tree.parse_yaml(yaml);
  root.object("metadata").set("name", "a");
  root.object("metadata").set("namespace", "d");
  const api::ObjectRef pod = *api::seal(api::kPod, root, 1);
  return {type, 1, pod, pod};
}

TEST(UnsavedPods, AreThoseThatNoOfflineStartNeeds) {
  UnsavedPods pods;
  for (const char* yaml :
       {"spec: {restartPolicy: OnFailure}",
        "spec: {restartPolicy: Never, initContainers: [{name: i}]}",
        "spec: {restartPolicy: Never, containers: [{name: c, restartPolicy: Always}]}"})
    EXPECT_FALSE(pods.take(pod_change(api::ChangeType::kAdded, yaml), {})) << yaml;
  EXPECT_TRUE(pods.take(pod_change(api::ChangeType::kAdded, "spec: {restartPolicy: Never}"), {}));
  EXPECT_EQ(pods.due(), Mono{} + minutes(1));
  EXPECT_TRUE(pods.take(pod_change(api::ChangeType::kModified, "status: {phase: Succeeded}"), {}));
  EXPECT_FALSE(pods.due());
  EXPECT_TRUE(pods.take(pod_change(api::ChangeType::kDeleted, "spec: {}"), {}));
  EXPECT_FALSE(pods.contains({"d", "a"}));
}

TEST(UnsavedPods, TheDeletionOfOneThatWasSavedIsSaved) {
  UnsavedPods pods;
  pods.take(pod_change(api::ChangeType::kAdded, "spec: {restartPolicy: Never}"), {});
  pods.clear();
  EXPECT_FALSE(
      pods.take(pod_change(api::ChangeType::kDeleted, "spec: {restartPolicy: Never}"), {}));
}

TEST(Needs, AreAllThatAPodNames) {
  json::Tree tree;
  const json::Node pod = *tree.parse(R"({"metadata":{"namespace":"d"},"spec":{
    "volumes":[{"secret":{"secretName":"s1"}},{"configMap":{"name":"c1"}},
      {"projected":{"sources":[{"configMap":{"name":"c2"}},{"secret":{"name":"s2"}},{"serviceAccountToken":{}}]}}],
    "containers":[{"envFrom":[{"configMapRef":{"name":"c3"}}],
      "env":[{"valueFrom":{"secretKeyRef":{"name":"s3","key":"k"}}}]}],
    "initContainers":[{"envFrom":[{"secretRef":{"name":"s1"}}]}],
    "imagePullSecrets":[{"name":"s4"}]}})");
  std::set<api::Key> needs;
  add_needs(pod, needs);
  std::string names;
  for (const char* kind : {"secrets", "configmaps"}) {
    for (const api::Key& key : needs) {
      if (key.kind->plural == kind) names += key.name + " ";
    }
  }
  EXPECT_EQ(names, "s1 s2 s3 s4 c1 c2 c3 ");
}

TEST(Memory, ComesBackWholeOrNotAtAll) {
  port_sim::World world(1);
  port::Disk& disk = world.machine().disk();
  EXPECT_EQ(read_memory(disk, "/memory").error().code, Code::kNotFound);
  Cache cache;
  cache.put(object(api::kPod, "a", 5));
  cache.put(object(api::kEndpointSlice, "s", 6));
  std::string text = memory_text(cache, {&api::kPod, &api::kEndpointSlice});
  ASSERT_TRUE(disk.replace_file("/memory", text, 0600));
  const auto read = read_memory(disk, "/memory");
  ASSERT_TRUE(read);
  ASSERT_EQ(read->size(), 2u);
  EXPECT_EQ((*read)[1]->version(), 6u);
  EXPECT_EQ((*read)[1]->text(), cache.get(api::kEndpointSlice, "d", "s")->text());
  text[text.size() - 3] ^= 1;
  ASSERT_TRUE(disk.replace_file("/memory", text, 0600));
  EXPECT_EQ(read_memory(disk, "/memory").error().code, Code::kCorrupt);
}

// Without a server a Pod waits two seconds for its token, whatever else waits for longer.
TEST(Calls, AreGivenUpWhenTheirOwnPatienceEnds) {
  struct Nobody final : Witness {
    void on_stored(const api::ObjectRef&) override {}
    void on_absent(const api::Key&) override {}
    void on_sign_of_life(bool) override {}
    void on_unauthorized() override {}
  } nobody;
  std::vector<int> answered;
  port_sim::World world(1);
  Calls calls(world.machine().clock(), nobody);
  api::Call call;
  call.key = {&api::kPod, "d", "p"};
  Handle handle = calls.submit(call, [&](const Result<api::ObjectRef>&) { answered.push_back(1); });
  call.key = {&api::kServiceAccount, "d", "default"};
  call.subresource = api::Subresource::kToken;
  handle += calls.submit(call, [&](const Result<api::ObjectRef>&) { answered.push_back(2); });
  world.run_for(seconds(3));
  EXPECT_EQ(answered, std::vector<int>{2});
  world.run_for(seconds(8));
  EXPECT_EQ(answered, (std::vector<int>{2, 1}));
}

TEST(Answer, TellsWhatTheStatusSays) {
  const Error gone = read_error(409, R"({"kind":"Status","reason":"AlreadyExists","message":"m"})");
  EXPECT_EQ(gone.code, Code::kAlreadyExists);
  EXPECT_EQ(gone.message, "m");
  EXPECT_EQ(read_error(409, R"({"reason":"Conflict"})").code, Code::kConflict);
  const Error taken =
      read_error(409, R"({"details":{"causes":[7,{"reason":"Taken","message":"m","field":"f"}]}})");
  EXPECT_TRUE(has_reason(taken, "Taken"));
  ASSERT_EQ(taken.causes.size(), 2u);
  EXPECT_EQ(taken.causes[1].field, "f");
  EXPECT_EQ(read_error(502, "<html>").code, Code::kInternal);
  EXPECT_FALSE(*read_answer(api::kPod, 200, R"({"kind":"Status","status":"Success"})"));
  const auto token = read_answer(api::kServiceAccount, 201,
                                 R"({"kind":"TokenRequest","apiVersion":"authentication.k8s.io/v1",
                                 "metadata":{"name":"a","namespace":"d"},"status":{"token":"t"}})");
  ASSERT_TRUE(token);
  EXPECT_EQ(&(*token)->kind(), &api::kServiceAccount);
}

TEST(Paths, LeadToCollectionsObjectsAndSubresources) {
  EXPECT_EQ(collection_path(api::kNode, ""), "/api/v1/nodes");
  EXPECT_EQ(object_path({&api::kLease, "kube-node-lease", "n"}, api::Subresource::kNone),
            "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/n");
  EXPECT_EQ(object_path({&api::kPod, "d", "p"}, api::Subresource::kStatus),
            "/api/v1/namespaces/d/pods/p/status");
}

}  // namespace
}  // namespace coracle::client
