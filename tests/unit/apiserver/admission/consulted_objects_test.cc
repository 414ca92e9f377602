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

}  // namespace
}  // namespace coracle::apiserver
