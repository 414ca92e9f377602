// SPDX-License-Identifier: GPL-2.0-or-later
// How quotas count what exists, and follow its changes.
#include "api/crd/custom_kinds.h"
#include "tests/unit/apiserver/admission/admission_fixture.h"

namespace coracle::apiserver {
namespace {

using QuotaCountsTest = AdmissionFixture;

TEST_F(QuotaCountsTest, WhatExistedBeforeTheStartCountsOnceWithoutBeingRead) {
  const api::Kind* custom = api::intern_custom_kind("quota.io", "things", "v1", "Thing", true);
  api::intern_custom_kind("quota.io", "things", "v2", "Thing", true);
  state.put(api::kResourceQuota, "ns/q", "spec: {hard: {secrets: 9, count/things.quota.io: 9}}");
  for (const api::Kind* kind : {&api::kSecret, custom}) {
    for (int i = 0; i < 9; ++i)
      state.put(*kind, "ns/" + std::to_string(i));
    Quotas restarted(state, clock);
    restarted.start();
    creating(*kind);
    state.reads = 0;
    expect(restarted.admit(parts, *request), "=9, limited");
    EXPECT_LT(state.reads, 9);
    state.erase(*kind, "ns/0");
    expect(restarted.admit(parts, *request));
  }
}

TEST_F(QuotaCountsTest, QuotasAreReadOnlyWhenTheirNamespaceIsWrittenTo) {
  for (int i = 0; i < 20; ++i)
    state.put(api::kResourceQuota, join({"other", std::to_string(i), "/q"}), "spec: {}");
  state.put(api::kResourceQuota, "ns/old", "spec: {hard: {secrets: 0}}");
  state.reads = 0;
  Quotas restarted(state, clock);
  restarted.start();
  EXPECT_EQ(state.reads, 0);
  state.put(api::kResourceQuota, "ns/new", "spec: {hard: {secrets: 9}}");
  creating(api::kSecret);
  expect(restarted.admit(parts, *request), "exceeded quota: old");
}

TEST_F(QuotaCountsTest, OnlyPodsInScopeCountAndTheyAreReadOnce) {
  const char* quota = "spec: {hard: {pods: 2}, scopes: [Terminating]}";
  const char* covered = "spec: {activeDeadlineSeconds: 1}";
  state.put(api::kPod, "ns/a", covered);
  state.put(api::kPod, "ns/b");
  state.put(api::kResourceQuota, "ns/q", quota);
  state.put(api::kResourceQuota, "ns/deleted", quota);
  creating(api::kPod, covered);
  expect(quotas.admit(parts, *request));
  state.erase(api::kResourceQuota, "ns/deleted");
  state.put(api::kResourceQuota, "ns/q", quota);
  state.put(api::kPod, "ns/c");
  state.reads = 0;
  expect(quotas.admit(parts, *request));
  EXPECT_EQ(state.reads, 1);
  updating(api::kPod, "", covered);
  state.put(api::kPod, "ns/b", covered);
  expect(quotas.admit(parts, *request), "used: pods=2,");
  state.put(api::kResourceQuota, "ns/q", "spec: {hard: {pods: 2}}");
  expect(quotas.admit(parts, *request));
  creating(api::kPod);
  expect(quotas.admit(parts, *request), "used: pods=4,");
}

TEST_F(QuotaCountsTest, OnlyNewPodsInScopeMustStateWhatIsLimited) {
  state.put(api::kResourceQuota, "ns/q",
            "spec: {hard: {cpu: 1, limits.cpu: 1}, scopes: [NotTerminating]}");
  const char* const cases[][2] = {{"", "must specify cpu for: a,b; limits.cpu for: a,b"},
                                  {"activeDeadlineSeconds: 1", ""},
                                  {"resources: {limits: {cpu: '1'}}", ""}};
  for (const auto& [more, refusal] : cases) {
    const std::string members = join({"spec: {containers: [{name: b}, {name: a}], ", more, "}"});
    creating(api::kPod, members);
    expect(quotas.admit(parts, *request), refusal);
    updating(api::kPod, members, "");
    expect(quotas.admit(parts, *request));
  }
}

TEST_F(QuotaCountsTest, ALostPodFreesItsPlaceButStillCountsAsAnObject) {
  state.put(api::kPod, "ns/lost",
            "metadata: {deletionTimestamp: '1971-01-01T00:00:00Z', deletionGracePeriodSeconds: 1}");
  state.put(api::kResourceQuota, "ns/q", "spec: {hard: {pods: 1, count/pods: 1}}");
  creating(api::kPod);
  expect(quotas.admit(parts, *request), "requested: count/pods=1, used");
}

TEST_F(QuotaCountsTest, AResizeCountsInFullAfterAnInfeasibleOneAndAStatusNever) {
  state.put(api::kResourceQuota, "ns/q", "spec: {hard: {cpu: 2}}");
  const char* stored = R"(spec: {containers: [{name: c, resources: {requests: {cpu: '9'}}}]},
      status: {conditions: [{type: PodResizePending, status: 'True', reason: Infeasible}],
        containerStatuses: [{name: c, allocatedResources: {cpu: '1'}}]})";
  updating(api::kPod, stored, "");
  expect(quotas.admit(parts, *request));
  request->subresource = api::Subresource::kResize;
  expect(quotas.admit(parts, *request), "requested: cpu=8");
  EXPECT_TRUE(request->object["status"]["conditions"]);
  updating(api::kPod, stored, "status: null", api::Subresource::kStatus);
  expect(quotas.admit(parts, *request));
}

TEST_F(QuotaCountsTest, ASumThatOverflowedIsCountedAgain) {
  const auto asks = [](const char* cpu) {
    return join({"spec: {containers: [{resources: {requests: {cpu: '", cpu, "'}}}]}"});
  };
  state.put(api::kResourceQuota, "ns/q", "spec: {hard: {cpu: 1}}");
  creating(api::kPod, asks("1"));
  expect(quotas.admit(parts, *request));
  state.put(api::kPod, "ns/small", asks("1"));
  for (const char* path : {"ns/a", "ns/b"})
    state.put(api::kPod, path, asks("5P"));
  for (const char* path : {"ns/a", "ns/b"})
    state.erase(api::kPod, path);
  expect(quotas.admit(parts, *request), "used: cpu=1,");
}

TEST_F(QuotaCountsTest, StoredObjectsCountOnceTowardsTheResidentTotal) {
  const api::ObjectRef stored = state.put(api::kNetworkPolicy, "ns/stored");
  creating(api::kNetworkPolicy);
  request->effect.text.resize((2 << 20) - stored->text().size());
  expect(resident.admit(parts, *request));
  // The store delivers a change at the end of the turn, when it may have been counted already.
  state.feeds.notify({api::ChangeType::kAdded, stored->version(), {}, stored});
  state.reads = 0;
  expect(resident.admit(parts, *request));
  EXPECT_EQ(state.reads, 0);
  request->effect.text += ' ';
  expect(resident.admit(parts, *request), "2 MiB for a namespace");
}

}  // namespace
}  // namespace coracle::apiserver
