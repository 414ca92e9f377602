// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/consulted_objects.h"

#include <gtest/gtest.h>

#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

TEST(ConsultedObjects, AreCountedInEachNamespace) {
  Bench bench;
  const auto create = [&bench](std::string_view ns, int number) {
    return bench.create(join({"/api/v1/namespaces/", ns, "/resourcequotas"}),
                        join({R"({"metadata":{"name":"q)", std::to_string(number), "\"}}"}));
  };
  for (int number = 0; number < 100; ++number)
    ASSERT_EQ(create("default", number)->status, 201);
  EXPECT_TRUE(create("default", 100)
                  ->message()
                  .ends_with("a namespace may have at most 100 resourcequotas"));
  EXPECT_EQ(create("kube-public", 100)->status, 201);
  EXPECT_EQ(bench.remove("/api/v1/namespaces/default/resourcequotas/q0")->status, 200);
  EXPECT_EQ(create("default", 100)->status, 201);
}

TEST(ConsultedObjects, ApiServicesLeaveRoomForEveryCustomVersion) {
  Bench bench;
  const auto create = [&bench](int number) {
    const std::string group = join({"g", std::to_string(number), ".example.com"});
    return bench.create(
        "/apis/apiregistration.k8s.io/v1/apiservices",
        join({R"({"metadata":{"name":"v1.)", group, R"("},"spec":{"group":")", group,
              R"(","version":"v1","groupPriorityMinimum":1,"versionPriority":1}})"}));
  };
  int created = 0;
  while (created <= 2000 && create(created)->status == 201)
    ++created;
  EXPECT_GT(created, 1900);
  EXPECT_TRUE(create(created)->message().ends_with("a cluster may have at most 2000 apiservices"));
}

}  // namespace
}  // namespace coracle::apiserver
