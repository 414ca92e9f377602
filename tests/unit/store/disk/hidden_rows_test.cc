// SPDX-License-Identifier: GPL-2.0-or-later
// Damage to the pages and the index of the database never makes an object look deleted.
#include <gtest/gtest.h>

#include "base/log.h"
#include "store/backup/backup.h"
#include "store/disk/state_files.h"
#include "store/key_digests.h"
#include "tests/sim/filler.h"
#include "tests/sim/store_group.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

constexpr size_t kPageBytes = 4096;
constexpr char kIndexLeaf = 10;  // SQLite's types of pages
constexpr char kTableLeaf = 13;

std::string name_of(size_t number) {
  return "an-object-with-a-long-name-" + std::to_string(1000 + number);
}

// The offset of `text` within a page of this type.
size_t offset_in_page(const std::string& file, char type, const std::string& text) {
  size_t at = file.find(text);
  while (at != std::string::npos && file[at / kPageBytes * kPageBytes] != type)
    at = file.find(text, at + 1);
  return at;
}

struct HiddenRowsTest : ::testing::Test {
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
    ASSERT_TRUE(bench.open());
  }
  port_sim::SimDisk& disk() { return bench.machine.disk(); }
  std::string database() { return *current_state(bench.options.directory, disk()); }
  std::string bytes() { return *disk().read_file(database(), size_t{1} << 26); }

  // Afterwards the rows are in the file, and the open store has no page of it in memory.
  void fill(size_t rows, size_t value_bytes = 1) {
    for (count = 0; count < rows; ++count)
      ASSERT_NE(bench.put(name_of(count), sim::filler(value_bytes)), 0u);
    ASSERT_TRUE(bench.store->close());
    ASSERT_TRUE(bench.open());
    drop_cached_pages();
  }
  void drop_cached_pages() {
    bench.world.run_for(seconds(10));
    bench.store->vouch("n");
    const uint64_t version = bench.put("-", "1");  // A flush resets the reader's cache.
    bench.remove("-", version);
    bench.world.run_for(minutes(11));
  }
  void flip_key(char page_type, size_t number) {
    const std::string key = bench.prefix + name_of(number);
    const size_t at = offset_in_page(bytes(), page_type, key);
    ASSERT_NE(at, std::string::npos);
    disk().flip_bits(database(), at + key.size() - 1, 0x40);
  }
  bool has_stopped() {
    bench.world.run_for(milliseconds(10));
    return bench.store->membership().standing().damaged;
  }

  // Returns how many objects can be read. None may count as absent.
  size_t expect_no_absence(const std::string& trial) {
    size_t listed = 0;
    const bool is_complete =
        api::for_each(*bench.store, api::kConfigMap, "d", [&](const api::ObjectRef&) { ++listed; });
    EXPECT_TRUE(!is_complete || listed == count) << "a short list " << trial;
    size_t readable = 0;
    for (size_t number = 0; number < count; ++number) {
      const Result<api::ObjectRef> found = bench.store->find(api::kConfigMap, "d", name_of(number));
      EXPECT_TRUE(!found || *found) << name_of(number) << " is absent " << trial;
      if (found && *found) ++readable;
    }
    return readable;
  }

  // Every bit of each page's header and first cell pointers, and some bits of its cells.
  void flip_bits_of_each_page(bool while_open) {
    const std::string directory = bench.options.directory;
    ASSERT_TRUE(bench.store->close());
    bench.store.reset();
    std::vector<std::pair<std::string, std::string>> files;
    for (const char* name : {"/state.db", "/log/0", "/log/1", "/log/2", "/log/3"})
      files.emplace_back(directory + name, *disk().read_file(directory + name, size_t{1} << 24));
    size_t repairs = 0;
    size_t refusals = 0;
    size_t trials = 0;
    for (size_t at = 0; at < files[0].second.size(); ++at) {
      const size_t in_page = at % kPageBytes;
      if (in_page >= 14 && at % 331 != 0) continue;
      for (int bit = 0; bit < 8; ++bit) {
        const bool is_cell_count = in_page == 4;
        if (!is_cell_count && (at + at / kPageBytes) % 8 != static_cast<size_t>(bit)) continue;
        bench.store.reset();
        ASSERT_TRUE(disk().remove_tree(directory));
        ASSERT_TRUE(disk().make_directories(directory + "/log", 0700));
        for (const auto& [path, content] : files)
          ASSERT_TRUE(disk().write_file(path, content, 0600));
        const std::string trial =
            join({"after bit ", std::to_string(bit), " of byte ", std::to_string(at)});
        ++trials;
        if (while_open) {
          ASSERT_TRUE(bench.open());
          drop_cached_pages();
        }
        disk().flip_bits(database(), at, static_cast<uint8_t>(1 << bit));
        if (while_open) expect_no_absence(trial);
        if (while_open && !has_stopped()) continue;
        if (!bench.open()) {
          ++refusals;
          continue;
        }
        expect_no_absence(trial);
        if (bench.store->figures().rebuilt) ++repairs;
      }
    }
    EXPECT_GT(repairs, trials / 5);
    EXPECT_LT(refusals, trials / 5) << "only the schema and the metadata cannot be rebuilt";
  }

  Bench bench;
  size_t count = 0;
};

TEST_F(HiddenRowsTest, NoFlippedBitHidesARowAtAStart) {
  ASSERT_NO_FATAL_FAILURE(fill(150));
  flip_bits_of_each_page(false);
}

TEST_F(HiddenRowsTest, NoFlippedBitHidesARowFromAnOpenStore) {
  ASSERT_NO_FATAL_FAILURE(fill(150));
  flip_bits_of_each_page(true);
}

TEST_F(HiddenRowsTest, AFailedLookupStopsTheWritesOfItsTurnAndTheNextStartRepairs) {
  ASSERT_NO_FATAL_FAILURE(fill(200));
  const uint64_t other = bench.store->get(api::kConfigMap, "d", name_of(3))->version();
  drop_cached_pages();
  ASSERT_NO_FATAL_FAILURE(flip_key(kIndexLeaf, 150));
  EXPECT_FALSE(bench.store->lacks(api::kConfigMap, "d", name_of(150)));
  EXPECT_EQ(bench.remove(name_of(3), other), 0u);
  EXPECT_TRUE(has_stopped());
  ASSERT_TRUE(bench.open());
  EXPECT_TRUE(bench.store->figures().rebuilt);
  EXPECT_EQ(expect_no_absence("after the repair"), count);
  EXPECT_NE(bench.remove(name_of(3), other), 0u);
  ASSERT_TRUE(bench.open());
  EXPECT_FALSE(bench.store->figures().rebuilt);
}

TEST_F(HiddenRowsTest, AHiddenObjectIsNotCreatedAgain) {
  ASSERT_NO_FATAL_FAILURE(fill(200));
  ASSERT_NO_FATAL_FAILURE(flip_key(kIndexLeaf, 150));
  EXPECT_EQ(bench.put(name_of(150), "new"), 0u);
}

TEST_F(HiddenRowsTest, ADeletionThatMissesItsRowDoesNotBringTheObjectBack) {
  ASSERT_NO_FATAL_FAILURE(fill(200));
  ASSERT_NE(
      bench.remove(name_of(150), bench.store->get(api::kConfigMap, "d", name_of(150))->version()),
      0u);
  ASSERT_NO_FATAL_FAILURE(flip_key(kIndexLeaf, 150));
  bench.world.run_for(minutes(11));
  ASSERT_TRUE(bench.open());
  EXPECT_TRUE(bench.store->lacks(api::kConfigMap, "d", name_of(150)));
}

TEST_F(HiddenRowsTest, ABackupThatLacksARowFails) {
  ASSERT_NO_FATAL_FAILURE(fill(200));
  const size_t page = offset_in_page(bytes(), kIndexLeaf, name_of(150)) / kPageBytes * kPageBytes;
  const auto cells = static_cast<uint8_t>(bytes()[page + 4]);
  disk().flip_bits(database(), page + 4, static_cast<uint8_t>(cells & -cells));
  const auto backup = bench.store->backup();
  std::string chunk;
  Result<bool> more = true;
  while (more && *more)
    more = (*backup)->next(chunk);
  EXPECT_FALSE(more);
}

TEST_F(HiddenRowsTest, ALargeDatabaseIsCheckedAtTheStartAndInTheBackground) {
  bench.options.segment_bytes = 0;
  bench.options.directory += "-large";
  ASSERT_TRUE(bench.open());
  ASSERT_NO_FATAL_FAILURE(fill(200, 100'000));
  ASSERT_GT(bench.store->figures().database_bytes, uint64_t{16} << 20);
  ASSERT_NO_FATAL_FAILURE(flip_key(kIndexLeaf, 150));
  int slices = 0;
  for (; slices < 400 && !has_stopped(); ++slices) {
    bench.world.run_for(seconds(10));
    bench.store->vouch("n");
  }
  EXPECT_GT(slices, 50) << "a slice is small";
  ASSERT_TRUE(has_stopped());
  ASSERT_TRUE(bench.open());
  ASSERT_TRUE(bench.store->close());
  bench.store.reset();
  ASSERT_NO_FATAL_FAILURE(flip_key(kTableLeaf, 20));
  ASSERT_TRUE(bench.open());
  EXPECT_FALSE(bench.store->figures().rebuilt) << "a start does not read the table";
  expect_no_absence("before the table is checked");
  for (slices = 0; slices < 400 && !has_stopped(); ++slices) {
    bench.world.run_for(seconds(10));
    bench.store->vouch("n");
  }
  ASSERT_TRUE(bench.open());
  EXPECT_TRUE(bench.store->figures().rebuilt);
  EXPECT_EQ(expect_no_absence("after the repairs"), count);
}

TEST_F(HiddenRowsTest, TheRowsOfALostPageStayDamagedAndTheOldFileIsKept) {
  ASSERT_NO_FATAL_FAILURE(fill(200));
  bench.store.reset();
  const size_t page = offset_in_page(bytes(), kTableLeaf, name_of(100)) / kPageBytes * kPageBytes;
  disk().flip_bits(database(), page, 0x40);
  ASSERT_TRUE(bench.open());
  const size_t readable = expect_no_absence("after the repair");
  EXPECT_GT(readable, count - 40);
  EXPECT_EQ(bench.store->find(api::kConfigMap, "d", name_of(100)).error().code, Code::kCorrupt);
  EXPECT_NE(bench.store->figures().unreadable_key, "");
  EXPECT_TRUE(disk().stat(bench.options.directory + "/state.damaged.db"));
}

TEST_F(HiddenRowsTest, APowerCutAtAnyStepOfARebuildLosesNothing) {
  ASSERT_NO_FATAL_FAILURE(fill(100));
  bool is_done = false;
  for (uint64_t step = 1; !is_done; ++step) {
    ASSERT_TRUE(bench.store->close());
    bench.store.reset();
    ASSERT_NO_FATAL_FAILURE(flip_key(kIndexLeaf, 10));
    disk().faults().power_off_at = disk().platter().operations() + step;
    is_done = bench.open().has_value() && disk().platter().powered();
    disk().faults() = {};
    bench.cut_power();
    ASSERT_TRUE(bench.open()) << step;
    ASSERT_EQ(expect_no_absence("after step " + std::to_string(step)), count);
  }
}

TEST_F(HiddenRowsTest, ADamagedClaimAndItsOwnerAreNotCreatedAgain) {
  const auto create_claim = [&] {
    Outcome outcome;
    outcome.handle += bench.store->propose(
        {Operation::kPut, &api::kPersistentVolumeClaim, "d", "data",
         R"({"kind":"PersistentVolumeClaim","apiVersion":"v1","metadata":{"name":"data",)"
         R"("namespace":"d","uid":"qzjxqzjx","ownerReferences":[{"kind":"ConfigMap",)"
         R"("name":"owner","uid":"uid-owner"}]}})",
         0},
        outcome.callback());
    bench.settle(outcome);
    return outcome.ok();
  };
  const auto damage = [&](const std::string& key) {
    ASSERT_TRUE(bench.store->close());
    bench.store.reset();
    disk().flip_bits(database(), offset_in_page(bytes(), kTableLeaf, key) + key.size() + 20, 1);
    ASSERT_TRUE(bench.open());
  };
  ASSERT_NE(bench.put("owner", "1"), 0u);
  ASSERT_TRUE(create_claim());
  ASSERT_NO_FATAL_FAILURE(damage(bench.prefix + "owner"));
  EXPECT_EQ(bench.put("owner", "2"), 0u);
  ASSERT_NO_FATAL_FAILURE(damage(api::storage_key(api::kPersistentVolumeClaim, "d", "data")));
  EXPECT_FALSE(create_claim());
}

TEST(KeyDigestsTest, TakeBoundedMemoryAndStillConfirmEveryKey) {
  port_sim::World world(1);
  port::Disk& disk = world.machine().disk();
  ASSERT_TRUE(disk.make_directories("/d"));
  const auto opened = Writer::open("/d/state.db", disk.sqlite_vfs());
  const std::unique_ptr<Writer>& writer = *opened;
  const auto reader = Reader::open("/d/state.db", disk.sqlite_vfs());
  const auto key = [](size_t number) {
    return join({"/", std::string(1500, 'k'), std::to_string(100'000 + number)});
  };
  constexpr size_t kKeys = 8000;
  ASSERT_TRUE(writer->begin());
  for (size_t number = 0; number < kKeys; ++number)
    ASSERT_TRUE(writer->put({.key = key(2 * number), .value = "v"}));
  ASSERT_TRUE(writer->commit({}));
  const Memtable memtable;
  KeyDigests digests(**reader, memtable);
  ReadSlices slices(world.machine().clock());
  ASSERT_TRUE(digests.load(slices, 0));
  EXPECT_LE(digests.bytes(), KeyDigests::kBytesMax);
  for (size_t number = 0; number < kKeys; number += 97) {
    EXPECT_FALSE(digests.confirm_absent(key(2 * number)));
    EXPECT_TRUE(digests.confirm_absent(key(2 * number + 1)));
  }
  EXPECT_TRUE(digests.confirm("/", "0", digests.total()));
}

TEST(HiddenRowsInAGroupTest, TheOtherServersReplaceTheDatabase) {
  set_log_sink([](Level, std::string_view) {});
  port_sim::World world(11);
  sim::StoreGroup group(world, 11);
  ASSERT_TRUE(group.grow(3));
  Outcome outcome;
  outcome.handle += group.leader()->store->propose(
      {Operation::kPut, &api::kConfigMap, "d", "kept", config_map("d", "kept", "1"), 0},
      outcome.callback());
  ASSERT_TRUE(world.run_until([&] { return outcome.ok(); }, seconds(10)));
  ASSERT_TRUE(group.settle_all());
  sim::StoreGroup::Peer& peer = *group.peers().back();
  ASSERT_TRUE(peer.store->close());
  group.kill(peer);
  port_sim::SimDisk& disk = peer.machine->disk();
  const std::string path = *current_state(peer.options.directory, disk);
  disk.flip_bits(path, offset_in_page(*disk.read_file(path, 1 << 20), kIndexLeaf, "d/kept"), 1);
  const Result<> opened = group.open(peer);
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Code::kCorrupt);
  ASSERT_TRUE(group.replace(peer));
  ASSERT_TRUE(group.settle_all());
  EXPECT_TRUE(group.peers().back()->store->get(api::kConfigMap, "d", "kept"));
}

}  // namespace
}  // namespace coracle::store
