// SPDX-License-Identifier: GPL-2.0-or-later
// A list that has left out an unreadable object is no reason to finish a deletion.
#include <gtest/gtest.h>

#include "controllers/rows.h"
#include "network/controller/rows.h"
#include "storage/controller/rows.h"
#include "tests/unit/controllers/census_of.h"
#include "tests/unit/controllers/manifest.h"

namespace coracle::controllers {
namespace {

class UnreadableTest : public ::testing::Test, Ages {
 protected:
  void put(const char* line) { ASSERT_TRUE(testing::put_line(cluster, line)) << line; }
  // Whether the object is still there after some plans, the last of which asks for another.
  bool waits(const Controller& controller, const api::Key& key) {
    bool looks_again = false;
    for (int round = 0; round < 5; ++round) {
      const Census census = testing::census_of(cluster);
      const api::Plan plan =
          controller.plan({cluster, cluster.now, *this, census, ""}, key).value();
      for (const api::Call& call : plan.calls)
        static_cast<void>(cluster.apply(call));
      looks_again = plan.again_after.has_value();
    }
    return looks_again && cluster.get(*key.kind, key.ns, key.name);
  }

  testing::Cluster cluster{Wall{1'700'000'000'000'000'000}};

 private:
  Duration since_change(const api::Object&) const override { return {}; }
};

TEST_F(UnreadableTest, AClaimStaysProtectedWhileAPodCannotBeRead) {
  put("persistentvolumeclaim d/data deleting finalizers=kubernetes.io/pvc-protection");
  put("pod d/damaged");
  const api::Key claim{&api::kPersistentVolumeClaim, "d", "data"};
  cluster.unreadable = {"damaged"};
  EXPECT_TRUE(waits(kVolumeProtectionController, claim));
  cluster.unreadable.clear();
  EXPECT_FALSE(waits(kVolumeProtectionController, claim));
}

TEST_F(UnreadableTest, AnOwnerStaysUntilEveryDependentIsOrphaned) {
  put("configmap d/owner deleting finalizers=orphan");
  put("persistentvolumeclaim d/damaged refs=ConfigMap/owner");
  const api::Key owner{&api::kConfigMap, "d", "owner"};
  cluster.unreadable = {"damaged"};
  EXPECT_TRUE(waits(kGarbageCollector, owner));
  cluster.unreadable.clear();
  EXPECT_FALSE(waits(kGarbageCollector, owner));
  EXPECT_FALSE(cluster.get(api::kPersistentVolumeClaim, "d", "damaged")->has_owners());
}

TEST_F(UnreadableTest, ANamespaceKeepsItsClaimsWhileAPodCannotBeRead) {
  put("namespace d deleting");
  put("pod d/damaged");
  put("persistentvolumeclaim d/data");
  cluster.unreadable = {"damaged"};
  EXPECT_TRUE(waits(kNamespaceController, {&api::kNamespace, {}, "d"}));
  EXPECT_TRUE(cluster.get(api::kPersistentVolumeClaim, "d", "data"));
}

TEST_F(UnreadableTest, EndpointsStayWhileTheirServiceCannotBeRead) {
  json::Tree tree;
  cluster.put(api::kEndpoints, *tree.parse(R"({"metadata": {"namespace": "d", "name": "web"}})"));
  cluster.unreadable = {"web"};
  waits(kEndpointsController, {&api::kService, "d", "web"});
  EXPECT_TRUE(cluster.get(api::kEndpoints, "d", "web"));
  cluster.unreadable.clear();
  waits(kEndpointsController, {&api::kService, "d", "web"});
  EXPECT_FALSE(cluster.get(api::kEndpoints, "d", "web"));
}

}  // namespace
}  // namespace coracle::controllers
