// SPDX-License-Identifier: GPL-2.0-or-later
// Secrets on disks: in the log, in rows, in backups, with keys that come and go.
#include <gtest/gtest.h>

#include "base/log.h"
#include "store/replication/transport.h"
#include "tests/sim/store_group.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

constexpr const char* kCanary = "tweet-tweet-tweet";
constexpr const char* kKeyFile = sim::StoreGroup::kKeyFile;

struct SealingTest : ::testing::Test {
  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
    group.sealed = true;
  }
  void grow(size_t voters) {
    const Result<> grown = group.grow(voters);
    ASSERT_TRUE(grown) << grown.error().message;
    ASSERT_TRUE(group.settle_all());
  }
  uint64_t put(raft::NodeId at, const std::string& name, uint64_t expected = 0) {
    Outcome outcome;
    const std::string text = join({R"({"kind":"Secret","apiVersion":"v1","metadata":{"name":")",
                                   name, R"(","namespace":"d"},"data":{"v":")", kCanary, R"("}})"});
    outcome.handle += group.store(at).propose(
        {Operation::kPut, &api::kSecret, "d", name, text, expected}, outcome.callback());
    world.run_until([&] { return outcome.count > 0; }, seconds(60));
    return outcome.ok() ? outcome.change->version : 0;
  }
  bool knows(raft::NodeId at, const std::string& name) {
    const api::ObjectRef object = group.store(at).get(api::kSecret, "d", name);
    return object && object->text().find(kCanary) != std::string_view::npos;
  }
  std::string keys(raft::NodeId at) {
    const auto text = group.peer(at).machine->disk().read_file(kKeyFile, 4096);
    return text ? *text : "";
  }
  // The files that show the canary, if any.
  static std::string shown(port::Disk& disk, const std::string& path) {
    std::string out;
    const auto names = disk.list(path);
    if (!names) {
      const auto text = disk.read_file(path, 64 << 20);
      return text && text->find(kCanary) != std::string::npos ? path + " " : "";
    }
    for (const std::string& name : *names)
      out += shown(disk, join({path, "/", name}));
    return out;
  }
  std::string shown(raft::NodeId at) {
    return shown(group.peer(at).machine->disk(), "/var/lib/coracle");
  }
  std::string backup(raft::NodeId at) {
    auto source = group.store(at).backup();
    std::string bytes;
    for (std::string chunk; *(*source)->next(chunk);)
      bytes += chunk;
    return bytes;
  }
  // The log then no longer holds the entry of the new key.
  sim::StoreGroup::Peer& renew_key_without_last_member() {
    grow(3);
    EXPECT_NE(put(1, "a"), 0u);
    group.kill(group.peer(3));
    EXPECT_TRUE(group.peer(1).vault.renew());
    world.run_for(seconds(10));
    for (int i = 0; i < 2000; ++i)
      put(1, "more" + std::to_string(i));
    world.run_for(minutes(2));
    return group.peer(3);
  }

  port_sim::World world{11};
  sim::StoreGroup group{world, 11};
};

TEST_F(SealingTest, NoDiskShowsASecret) {
  grow(3);
  for (int i = 0; i < 300; ++i)
    ASSERT_NE(put(1 + static_cast<raft::NodeId>(i) % 3, "s" + std::to_string(i)), 0u);
  world.run_for(minutes(2));
  ASSERT_TRUE(group.settle_all());
  for (raft::NodeId id = 1; id <= 3; ++id) {
    EXPECT_TRUE(knows(id, "s0") && knows(id, "s299")) << id;
    EXPECT_EQ(shown(id), "") << id;
    EXPECT_EQ(keys(id), keys(1));
    EXPECT_EQ(keys(id).size(), 65u) << "one key and one is enough";
  }
  for (auto& peer : group.peers())
    group.cut_power(*peer);
  for (auto& peer : group.peers())
    ASSERT_TRUE(group.open(*peer));
  ASSERT_TRUE(group.settle_all());
  EXPECT_TRUE(knows(2, "s17"));
  EXPECT_EQ(backup(2).find(kCanary), std::string::npos);
}

TEST_F(SealingTest, ANewKeySealsWhatIsThereAgain) {
  grow(3);
  for (int i = 0; i < 200; ++i)
    put(1, "s" + std::to_string(i));
  const std::string before = keys(1);
  const uint64_t version = group.store(1).get(api::kSecret, "d", "s7")->version();
  group.kill(group.peer(3));
  const raft::NodeId other = group.leader()->id == 1 ? 2 : 1;
  ASSERT_TRUE(group.peer(other).vault.renew());
  world.run_for(seconds(30));
  EXPECT_EQ(keys(1).size(), 130u);
  EXPECT_TRUE(keys(1).ends_with(before)) << "the newest is the first";
  EXPECT_GT(group.store(1).get(api::kSecret, "d", "s7")->version(), version);
  ASSERT_TRUE(group.open(group.peer(3)));
  ASSERT_TRUE(group.settle_all());
  world.run_for(seconds(1));  // A job saves the key.
  EXPECT_EQ(keys(3), keys(1)) << "who was away hears of it";

  // With the newest key alone everything opens.
  port_sim::Machine& spare = world.machine("spare");
  ASSERT_TRUE(spare.disk().write_file("/backup", backup(1), 0600));
  StoreOptions options;
  options.directory = "/restored";
  Vault vault({"/keys", "another"}, spare.disk(), spare.random());
  Result<> restored = restore_store(options, vault, spare.disk(), "/backup");
  EXPECT_EQ(restored.error().message,
            "the Secrets encryption key is not in /keys: copy that file from a server of "
            "the same cluster");
  ASSERT_TRUE(spare.disk().write_file("/keys", before, 0600));
  EXPECT_FALSE(restore_store(options, vault, spare.disk(), "/backup"))
      << "the old key is worth nothing";
  ASSERT_TRUE(spare.disk().write_file("/keys", keys(1).substr(0, 65), 0600));
  restored = restore_store(options, vault, spare.disk(), "/backup");
  ASSERT_TRUE(restored) << restored.error().message;
  const auto log_queue = spare.create_queue();
  const auto database_queue = spare.create_queue();
  auto store = open_store(options, vault, spare.clock(), spare.disk(), *log_queue, *database_queue);
  ASSERT_TRUE(store) << store.error().message;
  EXPECT_TRUE((*store)->get(api::kSecret, "d", "s199"));
}

TEST_F(SealingTest, SecretsThatWereStoredInClearTextAreEncrypted) {
  group.sealed = false;
  grow(3);
  group.sealed = true;
  ASSERT_NE(put(1, "old"), 0u);
  for (auto& peer : group.peers()) {
    EXPECT_EQ(keys(peer->id), "");
    group.kill(*peer);
  }
  for (auto& peer : group.peers())
    ASSERT_TRUE(group.open(*peer));
  world.run_for(minutes(2));
  for (raft::NodeId id = 1; id <= 3; ++id) {
    EXPECT_EQ(keys(id).size(), 65u) << id;
    EXPECT_TRUE(knows(id, "old"));
  }
  EXPECT_EQ(backup(1).find(kCanary), std::string::npos) << "what was there is sealed, too";
}

TEST_F(SealingTest, AMemberThatMissedAKeyGetsItWithTheSnapshot) {
  sim::StoreGroup::Peer& last = renew_key_without_last_member();
  ASSERT_TRUE(group.open(last));
  ASSERT_TRUE(group.settle_all());
  EXPECT_FALSE(last.store->membership().standing().damaged);
  group.cut_power(last);
  ASSERT_TRUE(group.open(last));
  ASSERT_TRUE(group.settle_all());
  EXPECT_EQ(keys(last.id), keys(1));
  EXPECT_TRUE(knows(last.id, "a") && knows(last.id, "more1999"));
  EXPECT_EQ(shown(last.id), "");
}

TEST_F(SealingTest, ALostKeyFileIsNamed) {
  renew_key_without_last_member();  // Afterwards the log no longer has the keys.
  sim::StoreGroup::Peer& first = group.peer(1);
  group.kill(first);
  ASSERT_TRUE(first.machine->disk().remove(kKeyFile));
  const Result<> opened = group.open(first);
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Code::kCorrupt);
  EXPECT_NE(opened.error().message.find("copy that file from a server"), std::string::npos);
}

}  // namespace
}  // namespace coracle::store
