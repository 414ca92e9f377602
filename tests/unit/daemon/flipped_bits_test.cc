// SPDX-License-Identifier: GPL-2.0-or-later
// A bit flips in each page of the only server's database in turn. Its claim keeps its volume.
#include <gtest/gtest.h>

#include "base/search.h"
#include "store/disk/state_files.h"
#include "tests/unit/daemon/simulated_cluster.h"

namespace coracle::daemon {
namespace {

constexpr size_t kPageBytes = 4096;
constexpr const char* kClaims = "/api/v1/namespaces/default/persistentvolumeclaims";
constexpr std::string_view kClaimKey = "/registry/persistentvolumeclaims/default/data-db-0";

// Its controller creates the claim again if it seems to be missing, and the claim goes with it.
constexpr const char* kStatefulSet = R"({"metadata": {"name": "db"}, "spec": {
  "selector": {"matchLabels": {"app": "db"}},
  "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"},
  "template": {"metadata": {"labels": {"app": "db"}}, "spec": {"containers": [
    {"name": "main", "image": "db", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]}},
  "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {
    "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}}]}})";

struct Flip {
  size_t at;
  uint8_t mask;
};

struct FlippedBitsTest : ::testing::Test {
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(cluster.form(1));
    const char* sets = "/apis/apps/v1/namespaces/default/statefulsets";
    ASSERT_EQ(cluster.request(server(), "POST", sets, kStatefulSet).status, 201);
    cluster.world.run_for(seconds(30));
    const std::string name =
        cluster.get(server(), join({kClaims, "/data-db-0"}), {"spec", "volumeName"});
    ASSERT_GT(name.size(), 2u);
    volume = "/api/v1/persistentvolumes/" + name.substr(1, name.size() - 2);
    claim_file =
        join({server().config.data_dir, "/storage/", name.substr(1, name.size() - 2), "/rows"});
    ASSERT_TRUE(disk().make_directories(claim_file.substr(0, claim_file.rfind('/')), 0700));
    ASSERT_TRUE(disk().write_file(claim_file, "precious", 0600));
    server().send_stop_signal();
    ASSERT_TRUE(cluster.world.run_until([&] { return !server().is_running(); }, seconds(10)));
    for (const char* file : {"/state.db", "/log/0", "/log/1", "/log/2", "/log/3"})
      files.emplace_back(directory() + file, *disk().read_file(directory() + file, 1 << 24));
  }
  SimulatedDevice& server() { return cluster[0]; }
  port_sim::SimDisk& disk() { return server().machine().disk(); }
  std::string directory() { return server().config.data_dir + "/store"; }

  // In each page, the number of its cells, a pointer and one more bit. Then the keys that matter.
  std::vector<Flip> flips() const {
    const std::string& database = files.front().second;
    std::vector<Flip> all;
    for (size_t page = 0; page < database.size(); page += kPageBytes) {
      const size_t number = page / kPageBytes;
      const auto cells = static_cast<uint8_t>(database[page + 4]);
      all.push_back({page + 4, static_cast<uint8_t>(cells & -cells)});
      all.push_back({page + 8 + number % 8, static_cast<uint8_t>(1 << number % 8)});
      all.push_back({page + number * 977 % kPageBytes, static_cast<uint8_t>(1 << number % 8)});
    }
    for (const std::string_view key :
         {kClaimKey, std::string_view("/registry/apps/statefulsets/default/db"),
          std::string_view("/registry/pods/default/db-0")}) {
      for (size_t at = database.find(key); at != database.npos; at = database.find(key, at + 1)) {
        all.push_back({at + key.size() - 1, 1});
        all.push_back({at + key.size(), 1});  // the row's number, or its first column
        all.push_back({at + key.size() + 40, 1});
      }
    }
    return all;
  }

  void put_store_back() {
    server().kill();
    ASSERT_TRUE(disk().remove_tree(directory()));
    ASSERT_TRUE(disk().make_directories(directory() + "/log", 0700));
    for (const auto& [path, content] : files)
      ASSERT_TRUE(disk().write_file(path, content, 0600));
  }
  void flip(const Flip& bit) {
    disk().flip_bits(*store::current_state(directory(), disk()), bit.at, bit.mask);
  }

  // The volume's controller looks at it after each change. False: the server has stopped.
  bool expect_volume_is_bound(const Flip& bit) {
    for (int round = 0; round < 2; ++round) {
      cluster.world.run_for(seconds(11));
      if (!server().is_running()) return false;
      const cluster::ApiResponse found = cluster.request(server(), "GET", volume);
      EXPECT_NE(found.status, 404) << "byte " << bit.at;
      if (!found.body) continue;
      EXPECT_TRUE(contains(*found.body, R"("phase":"Bound")") &&
                  !contains(*found.body, "deletionTimestamp"))
          << "byte " << bit.at << ": " << *found.body;
      std::string changed = *found.body;
      const std::string_view metadata = R"("metadata":{)";
      if (round == 0)
        cluster.request(
            server(), "PUT", volume,
            changed.insert(changed.find(metadata) + metadata.size(), R"("labels":{"a":"b"},)"));
    }
    return true;
  }

  void try_all_flips(bool while_running) {
    const std::vector<Flip> all = flips();
    size_t refusals = 0;
    for (const Flip& bit : all) {
      ASSERT_NO_FATAL_FAILURE(put_store_back());
      if (!while_running) flip(bit);
      server().start();
      cluster.world.run_for(seconds(1));
      if (while_running) flip(bit);
      if (!expect_volume_is_bound(bit)) ++refusals;
      ASSERT_TRUE(disk().stat(claim_file)) << "byte " << bit.at;
    }
    EXPECT_GT(all.size(), 40u);
    EXPECT_LE(refusals, 6u) << "only the schema and the metadata cannot be rebuilt";
  }

  SimulatedCluster cluster;
  std::string volume;
  std::string claim_file;
  std::vector<std::pair<std::string, std::string>> files;  // of the store
};

TEST_F(FlippedBitsTest, NoneReleasesAVolumeAtAStart) {
  try_all_flips(false);
}

TEST_F(FlippedBitsTest, NoneReleasesAVolumeWhileTheServerRuns) {
  try_all_flips(true);
}

TEST_F(FlippedBitsTest, ARepairAndAnUnreadableObjectAreReported) {
  const std::string& database = files.front().second;
  const auto offset_in = [&](char page_type) {
    size_t at = database.find(kClaimKey);
    while (database[at / kPageBytes * kPageBytes] != page_type)
      at = database.find(kClaimKey, at + 1);
    return at + kClaimKey.size();
  };
  const auto conditions = [&] {
    return cluster.get(server(), "/api/v1/nodes/gw0", {"status", "conditions"});
  };
  server().start();
  cluster.world.run_for(seconds(1));
  flip({offset_in(10) - 1, 1});
  cluster.world.run_for(minutes(3));
  EXPECT_EQ(cluster.await_health(server()), "");
  EXPECT_TRUE(contains(conditions(), "StoreRebuilt"));
  EXPECT_EQ(cluster.request(server(), "GET", kClaims).status, 200);

  ASSERT_NO_FATAL_FAILURE(put_store_back());
  flip({offset_in(13) + 40, 1});
  server().start();
  cluster.world.run_for(minutes(3));
  EXPECT_TRUE(contains(cluster.await_health(server()), kClaimKey));
  EXPECT_TRUE(contains(conditions(), "Retain"));
}

TEST(FlippedBitsInAClusterTest, AHiddenRowOfTheLeaderComesBackFromTheOthers) {
  SimulatedCluster cluster;
  ASSERT_NO_FATAL_FAILURE(cluster.form(3));
  ASSERT_TRUE(cluster.write(cluster[0], "hidden"));
  cluster.world.run_for(minutes(2));
  port_sim::SimDisk& disk = cluster[0].machine().disk();
  const std::string path = *store::current_state(cluster[0].config.data_dir + "/store", disk);
  for (const std::string& file : {path, path + "-wal"}) {
    const std::string bytes = *disk.read_file(file, 1 << 24);
    const std::string_view key = "configmaps/default/hidden";
    for (size_t at = bytes.find(key); at != bytes.npos; at = bytes.find(key, at + 1))
      disk.flip_bits(file, at + key.size() - 1, 1);
  }
  cluster.world.run_for(minutes(2));
  EXPECT_EQ(cluster.await_voters(3), "");
  EXPECT_TRUE(cluster.has(cluster[0], "hidden"));
  EXPECT_TRUE(contains(cluster.get(cluster[0], "/api/v1/nodes/gw0", {"status", "conditions"}),
                       "StoreReplaced"));
}

}  // namespace
}  // namespace coracle::daemon
