// SPDX-License-Identifier: GPL-2.0-or-later
// A store at its size limit or on a full disk, and a file that gives space back.
#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sqlite3.h>

#include "store/replicated_store.h"
#include "tests/sim/filler.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;

class SizeTest : public ::testing::Test {
 protected:
  void SetUp() override {
    bench_.options.segment_bytes = 512 * 1024;
    bench_.options.bytes_max = 6 * kMiB;
    ASSERT_TRUE(bench_.open());
  }
  static std::string name(size_t number) { return "m" + std::to_string(number); }
  void fill() {
    for (uint64_t version; versions_.size() < 200; versions_.push_back(version)) {
      version = bench_.put(name(versions_.size()), value_);
      if (version == 0) return;
    }
    FAIL() << "the store takes everything";
  }
  // Writes m0 again with more metadata.
  bool update_first(const std::string& metadata) {
    std::string text = config_map("d", "m0", value_);
    text.insert(text.find("},\"data\""), metadata);
    Outcome outcome;
    outcome.handle += bench_.store->propose(
        {Operation::kPut, &api::kConfigMap, "d", "m0", text, versions_[0]}, outcome.callback());
    bench_.settle(outcome);
    if (outcome.ok()) versions_[0] = outcome.change->version;
    return outcome.ok();
  }
  void remove_from(size_t first) {
    for (; versions_.size() > first; versions_.pop_back())
      ASSERT_NE(bench_.remove(name(versions_.size() - 1), versions_.back()), 0u);
  }
  std::string path() {
    return current_state(bench_.options.directory, bench_.machine.disk()).value();
  }
  uint64_t file_bytes() { return bench_.machine.disk().stat(path())->size; }

  Bench bench_;
  const std::string value_ = sim::filler(100'000);
  std::vector<uint64_t> versions_;
};

TEST_F(SizeTest, AtTheLimitOnlyGrowthIsRefused) {
  EXPECT_FALSE(bench_.store->figures().nearly_full());
  fill();
  EXPECT_TRUE(bench_.store->figures().nearly_full());
  const auto refused = bench_.propose_put("small", "1", 0);
  bench_.settle(*refused);
  ASSERT_TRUE(refused->error);
  EXPECT_NE(refused->error->message.find("limit of 6 MiB"), std::string::npos);
  EXPECT_TRUE(update_first(R"(,"labels":{"a":"b"})"));
  EXPECT_FALSE(update_first(R"(,"annotations":{"a":")" + sim::filler(10'000) + "\"}"));
  EXPECT_TRUE(update_first(R"(,"deletionTimestamp":"2020-01-01T00:00:00Z")"));
}

TEST_F(SizeTest, FreedSpaceCountsWithinTwoSecondsAndTheFileShrinks) {
  fill();
  ASSERT_TRUE(bench_.store->close());
  ASSERT_TRUE(bench_.open());
  ASSERT_GT(file_bytes(), 6 * kMiB);
  const uint64_t excess = bench_.store->figures().database_bytes - 6 * kMiB;
  remove_from(versions_.size() - static_cast<size_t>(excess / 70'000) - 1);
  bench_.world.run_for(seconds(2));
  EXPECT_NE(bench_.put("small", "1"), 0u);
  remove_from(1);
  bench_.world.run_for(seconds(5));
  EXPECT_LT(file_bytes(), 2 * kMiB);
  bench_.cut_power();
  ASSERT_TRUE(bench_.open());
  EXPECT_EQ(bench_.value_of("m0"), value_);
}

TEST_F(SizeTest, AFullDiskTakesTheStepsOfADeletionAndRecovers) {
  bench_.options.bytes_max = kDefaultStoreBytes;
  bench_.machine.disk().faults().capacity = 12 * kMiB;
  ASSERT_TRUE(bench_.open());
  fill();
  ASSERT_TRUE(bench_.store->figures().read_only);
  EXPECT_TRUE(bench_.store->figures().nearly_full());
  EXPECT_FALSE(update_first(R"(,"labels":{"a":"b"})"));
  EXPECT_TRUE(update_first(R"(,"labels":{"owner":"helm","status":"uninstalling"})"));
  EXPECT_TRUE(update_first(R"(,"deletionTimestamp":"2020-01-01T00:00:00Z")"));
  for (size_t i = 1; i < versions_.size() / 2; ++i)
    ASSERT_NE(bench_.remove(name(i), versions_[i]), 0u);
  bench_.world.run_for(seconds(2));
  EXPECT_NE(bench_.put("small", "1"), 0u);
}

TEST_F(SizeTest, AFileThatCannotShrinkIsConvertedAcrossPowerCuts) {
  fill();
  ASSERT_TRUE(bench_.store->close());
  bench_.store.reset();
  sqlite3* handle = nullptr;
  port_sim::SimDisk& disk = bench_.machine.disk();
  ASSERT_EQ(sqlite3_open_v2(path().c_str(), &handle, SQLITE_OPEN_READWRITE, disk.sqlite_vfs()),
            SQLITE_OK);
  ASSERT_EQ(sqlite3_exec(handle, "PRAGMA temp_store=MEMORY; PRAGMA auto_vacuum=NONE; VACUUM",
                         nullptr, nullptr, nullptr),
            SQLITE_OK);
  sqlite3_close_v2(handle);
  ASSERT_FALSE(Writer::open(path(), disk.sqlite_vfs()).value()->can_shrink());
  for (uint64_t step = 1;; step += 1 + step / 16) {
    disk.faults().power_off_at = disk.platter().operations() + step;
    const bool opened = static_cast<bool>(bench_.open());
    bench_.cut_power();
    disk.faults().power_off_at = 0;
    if (opened) break;
    ASSERT_LT(step, 100'000u);
  }
  ASSERT_TRUE(bench_.open());
  EXPECT_EQ(bench_.store->count(bench_.prefix, {}).value(), versions_.size());
  remove_from(1);
  bench_.world.run_for(seconds(5));
  EXPECT_LT(file_bytes(), 2 * kMiB);
}

TEST_F(SizeTest, LargeObjectsLeaveOtherResourcesTheirHistory) {
  const uint64_t before = bench_.store->version();
  Outcome outcome;
  outcome.handle += bench_.store->propose(
      {Operation::kPut, &api::kLease, "n", "l", lease("l", "a")}, outcome.callback());
  bench_.settle(outcome);
  const std::string leases = api::storage_prefix(api::kLease);
  Position position = bench_.store->position_after(before, leases).value();
  fill();
  EXPECT_FALSE(bench_.store->position_after(before, bench_.prefix));
  EXPECT_FALSE(bench_.store->rows(bench_.prefix, {}, before));
  api::Change change;
  ASSERT_EQ(bench_.store->read(position, change), RingRead::kChange);
  EXPECT_EQ(change.after->name(), "l");
  EXPECT_EQ(Bench::drain(*bench_.store->rows(leases, {}, before).value()), "");
}

}  // namespace
}  // namespace coracle::store
