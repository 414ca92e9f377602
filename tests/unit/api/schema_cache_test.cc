// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "api/crd/custom_kinds.h"
#include "base/bytes.h"
#include "port/sim/world.h"

namespace coracle::api {
namespace {

struct SchemaCacheTest : ::testing::Test {
  void define(CustomKind& kind, size_t bytes) {
    kind.is_custom = true;
    kind.schema_text = join({R"({"description":"d","title":")", std::string(bytes, 'x'), "\"}"});
    cache->reset(kind.parsed_schema);
  }

  CustomKind first{};
  CustomKind second{};
  port_sim::World world{1};
  std::unique_ptr<SchemaCache> cache = std::make_unique<SchemaCache>(world.machine().clock());
};

TEST_F(SchemaCacheTest, AnUnusedTreeIsFreedAndThenNothingWakesUp) {
  define(first, 3);
  EXPECT_EQ(json::write(parsed_schema(first)), R"({"title":"xxx"})");
  world.run_for(seconds(30));
  EXPECT_TRUE(first.parsed_schema.tree);
  world.run_for(seconds(11));
  EXPECT_FALSE(first.parsed_schema.tree);
  EXPECT_TRUE(world.idle());
}

TEST_F(SchemaCacheTest, OverItsSizeItKeepsTheLatestTree) {
  define(first, 500'000);
  define(second, 500'000);
  ASSERT_TRUE(parsed_schema(first) && parsed_schema(second));
  world.run_for(milliseconds(2));
  EXPECT_FALSE(first.parsed_schema.tree);
  EXPECT_TRUE(second.parsed_schema.tree);
}

TEST_F(SchemaCacheTest, AKindOutlivesItsSchemaAndItsCache) {
  define(first, 3);
  ASSERT_TRUE(parsed_schema(first));
  define(first, 1);
  EXPECT_EQ(parsed_schema(first)["title"].string(), "x");
  cache.reset();
  EXPECT_EQ(first.parsed_schema.cache, nullptr);
  EXPECT_EQ(parsed_schema(first)["title"].string(), "x");
}

}  // namespace
}  // namespace coracle::api
