// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/network/address_pool.h"

#include <gtest/gtest.h>

namespace coracle::api {
namespace {

TEST(AddressPool, AnEmptyValueIsAnEmptyPool) {
  const Result<AddressPool> pool = AddressPool::parse(std::vector<std::string>{""});
  ASSERT_TRUE(pool);
  EXPECT_TRUE(pool->empty());
  EXPECT_FALSE(AddressPool::parse(std::vector<std::string>{"192.0.2.1,,192.0.2.2"}));
}

}  // namespace
}  // namespace coracle::api
