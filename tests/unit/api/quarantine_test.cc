// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/quarantine/quarantine.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::api {
namespace {

class QuarantineTest : public testing::Test {
 protected:
  QuarantineTest() { attach_quarantine(memory_, "boot", oom_kills_); }
  ~QuarantineTest() override { detach_quarantine(); }

  static ObjectRef pod(std::string_view name,
                       uint64_t version,
                       int generation = 1,
                       std::string_view uid = "u") {
    json::Tree tree;
    const std::string text = join({R"({"metadata":{"name":")", name, R"(","namespace":"a","uid":")",
                                   uid, R"(","generation":)", std::to_string(generation), "}}"});
    return seal(kPod, tree.parse(text).value(), version).value();
  }
  // The next process finds the memory as it is now.
  void restart(std::vector<char> left, std::string_view boot = "boot") {
    memory_ = std::move(left);
    attach_quarantine(memory_, boot, oom_kills_);
  }
  void die_at(const ObjectRef& object, std::string_view boot = "boot") {
    std::vector<char> left;
    {
      const ObjectWork work("scheduler", *object);
      ASSERT_FALSE(work.is_quarantined());
      const ObjectWork inner("kubelet", *pod("inner", 1));
      if (cause_ == Cause::kCrash) note_crash();
      if (cause_ == Cause::kOom) ++*oom_kills_;
      left = memory_;
    }
    restart(std::move(left), boot);
  }
  static bool is_skipped(const ObjectRef& object, std::string_view component = "scheduler") {
    return ObjectWork(component, *object).is_quarantined();
  }

  enum class Cause { kCrash, kOom, kKill };
  Cause cause_ = Cause::kCrash;
  std::optional<uint64_t> oom_kills_ = 7;
  std::vector<char> memory_ = std::vector<char>(quarantine_bytes());
};

TEST_F(QuarantineTest, TheSecondDeathMakesOneComponentSkipOneObject) {
  die_at(pod("bad", 5));
  EXPECT_FALSE(is_skipped(pod("bad", 5)));
  die_at(pod("bad", 5));
  EXPECT_TRUE(is_skipped(pod("bad", 5)));
  EXPECT_FALSE(is_skipped(pod("bad", 5), "kubelet"));
  EXPECT_FALSE(is_skipped(pod("inner", 1), "kubelet"));
  restart(memory_);
  EXPECT_TRUE(is_skipped(pod("bad", 6))) << "Only its status has changed.";
}

TEST_F(QuarantineTest, AChangedOrReplacedObjectGetsAnotherTry) {
  for (const ObjectRef& next : {pod("bad", 6, 2), pod("bad", 7, 1, "other")}) {
    while (!is_skipped(pod("bad", 5)))
      die_at(pod("bad", 5));
    EXPECT_FALSE(is_skipped(next));
  }
}

TEST_F(QuarantineTest, DeathsBetweenObjectsAndPowerCutsCountForNothing) {
  for (int death = 0; death < 3; ++death) {
    EXPECT_FALSE(is_skipped(pod("good", 5)));
    restart(memory_);
  }
  EXPECT_FALSE(has_quarantine_records());
  for (const char* boot : {"second", "third", "fourth"})
    die_at(pod("good", 5), boot);
  EXPECT_FALSE(has_quarantine_records());
}

TEST_F(QuarantineTest, AKillCountsOnlyIfTheKernelMayHaveSentIt) {
  die_at(pod("good", 5));
  cause_ = Cause::kKill;
  for (int death = 0; death < 3; ++death)
    die_at(pod("good", 5));
  EXPECT_FALSE(is_skipped(pod("good", 5)));

  cause_ = Cause::kOom;
  die_at(pod("large", 5));
  die_at(pod("large", 5));
  EXPECT_TRUE(is_skipped(pod("large", 5)));

  cause_ = Cause::kKill;
  oom_kills_.reset();
  die_at(pod("unknown", 5));
  die_at(pod("unknown", 5));
  EXPECT_TRUE(is_skipped(pod("unknown", 5)));
}

TEST_F(QuarantineTest, ASingleDeathIsForgottenAfterAWhile) {
  die_at(pod("good", 5));
  forget_single_deaths();
  die_at(pod("good", 5));
  EXPECT_FALSE(is_skipped(pod("good", 5)));
}

}  // namespace
}  // namespace coracle::api
