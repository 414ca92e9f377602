// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/ring.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::store {
namespace {

// A ring with the default bounds, and changes of a given size.
struct History {
  History() { ring.start(0); }
  void write(const api::Kind& kind, size_t count, size_t bytes) {
    const std::string text = join(
        {R"({"kind":")", kind.name, R"(","apiVersion":")", api::group_version(kind),
         R"(","metadata":{"name":"n","annotations":{"a":")", std::string(bytes, 'x'), "\"}}}"});
    for (size_t i = 0; i < count; ++i) {
      ++version;
      ring.push({api::ChangeType::kAdded, version, {}, *api::make_object(kind, text, version)},
                now);
    }
  }
  bool reaches(uint64_t from, const api::Kind& kind) const {
    return ring.reaches(from, api::storage_prefix(kind));
  }

  Ring::Bounds bounds;
  Ring ring{bounds};
  uint64_t version = 0;
  Mono now{0};
};

TEST(Ring, KeepsABurstOfSmallChangesWhileItIsRecent) {
  History history;
  history.write(api::kNode, 20, 4000);
  history.write(api::kNamespace, 1000, 4000);
  history.ring.trim(history.now + history.bounds.recent_age);
  EXPECT_TRUE(history.reaches(0, api::kNamespace));
  history.ring.trim(history.now + history.bounds.recent_age + seconds(1));
  EXPECT_FALSE(history.reaches(0, api::kNamespace));
  EXPECT_TRUE(history.reaches(600, api::kNamespace));
  EXPECT_TRUE(history.reaches(0, api::kNode));
  EXPECT_LE(history.ring.bytes(), history.bounds.bytes);
  history.ring.trim(history.now + history.bounds.age_min + seconds(1));
  EXPECT_LE(history.ring.bytes(), history.bounds.bytes / 4);
}

TEST(Ring, KeepsRecentChangesOfLargeObjectsWhereItHasRoomForThem) {
  History history;
  history.ring = Ring({.large_bytes = size_t{6} << 20});
  history.write(api::kNode, 7, size_t{1} << 20);
  EXPECT_TRUE(history.reaches(0, api::kNode));
  history.write(api::kNode, 1, size_t{1} << 20);
  EXPECT_FALSE(history.reaches(0, api::kNode));
  EXPECT_TRUE(history.reaches(1, api::kNode));
  history.ring.trim(history.now + history.bounds.recent_age + seconds(1));
  EXPECT_LE(history.ring.bytes(), history.bounds.bytes);
}

TEST(Ring, KeepsRecentChangesOfLargeObjectsBesideAFullHistory) {
  History history;
  history.ring = Ring({.large_bytes = size_t{6} << 20});
  for (const api::Kind* kind : {&api::kNamespace, &api::kPersistentVolume, &api::kStorageClass})
    history.write(*kind, 5000, 20);
  history.now = history.now + history.bounds.recent_age + seconds(1);
  history.ring.trim(history.now);
  ASSERT_FALSE(history.reaches(0, api::kNamespace));
  const uint64_t listed = history.version;
  history.write(api::kNode, 5, size_t{1} << 20);
  EXPECT_TRUE(history.reaches(listed, api::kNode));
}

TEST(Ring, CopiesWhatRemainsOfABurstAndKeepsObjectsShared) {
  History history;
  std::vector<api::ObjectRef> objects(1);
  for (uint64_t version = 1; version <= 1000; ++version) {
    const std::string text =
        join({R"({"kind":"Node","apiVersion":"v1","metadata":{"name":"n","annotations":{"a":")",
              std::string(4000 + version, 'x'), "\"}}}"});
    objects.push_back(*api::make_object(api::kNode, text, version));
    history.ring.push({api::ChangeType::kModified, version, objects[version - 1], objects[version]},
                      history.now);
  }
  history.ring.trim(history.now + history.bounds.recent_age + seconds(1));
  Position position;
  position.version = 950;
  position.sequence = history.ring.sequence_after(950);
  api::ObjectRef previous;
  for (uint64_t version = 951; version <= 1000; ++version) {
    api::Change change;
    ASSERT_EQ(history.ring.read(position, change), RingRead::kChange);
    EXPECT_NE(&*change.after, &*objects[version]);
    EXPECT_EQ(change.after->text(), objects[version]->text());
    EXPECT_EQ(change.after->version(), version);
    EXPECT_EQ(change.before->version(), version - 1);
    EXPECT_TRUE(!previous || &*change.before == &*previous);
    previous = change.after;
  }
}

TEST(Ring, OlderChangesOfOtherResourcesGoBeforeRecentOnes) {
  History history;
  history.write(api::kNode, 260, 4000);
  history.write(api::kPersistentVolume, 260, 4000);
  ASSERT_TRUE(history.reaches(0, api::kNode));
  history.now = history.now + minutes(2);
  history.write(api::kNamespace, 1400, 4000);
  EXPECT_TRUE(history.reaches(0, api::kNamespace));
  EXPECT_FALSE(history.reaches(0, api::kNode));
}

TEST(Ring, RecentChangesHaveABoundThatTheLargestResourcePaysFor) {
  History history;
  history.write(api::kNode, 200, 4000);
  history.write(api::kNamespace, 4000, 4000);
  EXPECT_TRUE(history.reaches(0, api::kNode));
  EXPECT_FALSE(history.reaches(0, api::kNamespace));
  EXPECT_LE(history.ring.bytes(), history.bounds.bytes + history.bounds.recent_bytes);
}

TEST(Ring, ANewBurstDisplacesEarlierSmallerBurstsButNotAQuietResource) {
  History history;
  history.write(api::kNode, 5, 4000);
  history.write(api::kPersistentVolume, 400, 4000);
  history.write(api::kStorageClass, 400, 4000);
  history.now = history.now + seconds(20);
  for (int step = 0; step < 8; ++step) {
    history.now = history.now + milliseconds(200);
    history.write(api::kNamespace, 100, 4000);
  }
  EXPECT_TRUE(history.reaches(0, api::kNamespace));
  EXPECT_TRUE(history.reaches(0, api::kNode));
  EXPECT_FALSE(history.reaches(0, api::kPersistentVolume));
}

TEST(Ring, LargeChangesNeverCountAsRecent) {
  History history;
  history.write(api::kNode, 200, 4000);
  const size_t small = history.ring.bytes();
  history.write(api::kNamespace, 50, 100'000);
  EXPECT_TRUE(history.reaches(0, api::kNode));
  EXPECT_LE(history.ring.bytes(), small + history.bounds.bytes);
}

TEST(Ring, AStartForgetsEveryChangeAndItsMemory) {
  History history;
  history.write(api::kNode, 30, 100'000);
  history.ring.start(history.version);
  EXPECT_EQ(history.ring.bytes(), 0u);
  Position position{history.ring.sequence_after(0), history.version};
  api::Change change;
  EXPECT_EQ(history.ring.read(position, change), RingRead::kEnd);
  history.write(api::kNamespace, 30, 100'000);
  EXPECT_TRUE(history.reaches(45, api::kNamespace));
}

TEST(Ring, AWatcherThatKeepsUpOutlivesTheOldestChanges) {
  History history;
  history.ring = Ring({.changes = 2});
  history.write(api::kNode, 2, 10);
  const size_t bytes = history.ring.bytes();
  Position position;
  api::Change change;
  for (uint64_t version = 1; version < 6; ++version) {
    ASSERT_EQ(history.ring.read(position, change), RingRead::kChange);
    EXPECT_EQ(change.version, version);
    history.write(api::kNode, 1, 10);
  }
  EXPECT_EQ(history.ring.bytes(), bytes);
  EXPECT_FALSE(history.reaches(0, api::kNamespace));
}

TEST(Ring, CountsTheStateBeforeAChangeUnlessItHoldsItAlready) {
  const auto object = [](uint64_t version) {
    return *api::make_object(api::kNode,
                             join({R"({"kind":"Node","apiVersion":"v1","metadata":{"name":")",
                                   std::string(10'000, 'n'), "\"}}"}),
                             version);
  };
  Ring ring({});
  ring.start(1);
  for (const uint64_t version : {2, 3})
    ring.push({api::ChangeType::kModified, version, object(version - 1), object(version)}, Mono{});
  EXPECT_EQ(ring.bytes() / object(1)->bytes(), 3u);
}

}  // namespace
}  // namespace coracle::store
