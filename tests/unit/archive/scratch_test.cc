// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "archive/scratch_table.h"
#include "pki/digest.h"
#include "port/sim/world.h"

namespace coracle::node {
namespace {

TEST(ScratchFile, BehavesAsAStringAcrossItsMemoryLimit) {
  port_sim::World world(1);
  ScratchFile file({world.machine().disk(), "/"}, 100);
  std::string model;
  for (int step = 0; step < 2000; ++step) {
    const auto at = static_cast<size_t>(world.dice().between(0, model.size()));
    const std::string bytes(static_cast<size_t>(world.dice().between(0, 70)),
                            static_cast<char>(step));
    if (step % 50 == 0) {
      ASSERT_TRUE(file.truncate(at));
      model.resize(at);
    } else if (step % 7 == 0) {
      model.resize(model.size() + bytes.size());
      ASSERT_TRUE(file.grow(model.size()));
    } else if (at + bytes.size() <= model.size() && step % 2 == 0) {
      ASSERT_TRUE(file.write_at(at, bytes));
      model.replace(at, bytes.size(), bytes);
    } else {
      ASSERT_TRUE(file.append(bytes));
      model += bytes;
    }
    ASSERT_EQ(file.size(), model.size());
    ASSERT_EQ(*file.read_text(at / 2, model.size() - at / 2), model.substr(at / 2)) << step;
  }
  EXPECT_TRUE(world.machine().disk().list("/")->empty());
}

TEST(ScratchTable, KeepsItsValuesWhenItMovesToTheDisk) {
  port_sim::World world(1);
  ScratchTable<int> table({world.machine().disk(), "/"}, 4096);
  const auto key_of = [](int number) {
    ScratchKey key;
    pki::sha256(std::to_string(number)).copy(key.data(), key.size());
    return key;
  };
  for (int i = 0; i < 3000; ++i)
    ASSERT_TRUE(table.put(key_of(i % 2000), i));
  EXPECT_EQ(table.size(), 2000u);
  for (int i = 1000; i < 3000; ++i)
    ASSERT_EQ(*table.find(key_of(i % 2000)), i);
  EXPECT_EQ(*table.find(key_of(2000)), std::nullopt);
}

}  // namespace
}  // namespace coracle::node
