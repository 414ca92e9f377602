// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/save.h"
#include "tests/contract/port.h"

namespace coracle::contract {

template <class Port>
class JobContract : public ::testing::Test {
 protected:
  std::unique_ptr<port::Job> step(int name,
                                  port::IfCancelled if_cancelled = port::IfCancelled::kRun) {
    return port::make_job(
        if_cancelled, [this, name] { return ran_.emplace_back(name); },
        [this](int result) { done_.push_back(result); });
  }
  port::JobQueue& queue(port::QueueName name = port::QueueName::kNodeState) {
    return port_.queues().queue(name);
  }
  bool becomes_idle(port::JobQueue& which) {
    return port_.run_until([&] { return which.waiting() == 0; }, minutes(1));
  }

  std::vector<int> ran_;
  std::vector<int> done_;
  Port port_;
};
TYPED_TEST_SUITE_P(JobContract);

TYPED_TEST_P(JobContract, JobsRunInOrderAndReportOnTheLoop) {
  port::JobHandle handle;
  for (int i = 0; i < 5; i++)
    this->queue().submit(handle, this->step(i));
  EXPECT_EQ(this->queue().waiting(), 5u);
  EXPECT_TRUE(handle.is_pending());
  EXPECT_TRUE(this->done_.empty());
  ASSERT_TRUE(this->becomes_idle(this->queue()));
  EXPECT_EQ(this->ran_, (std::vector<int>{0, 1, 2, 3, 4}));
  EXPECT_EQ(this->done_, this->ran_);
  EXPECT_FALSE(handle.is_pending());
}

TYPED_TEST_P(JobContract, DrainFinishesEverythingSubmitted) {
  for (int i = 0; i < 5; i++)
    this->queue().submit(this->step(i));
  this->queue().drain();
  EXPECT_EQ(this->done_, (std::vector<int>{0, 1, 2, 3, 4}));
  EXPECT_EQ(this->queue().waiting(), 0u);
}

TYPED_TEST_P(JobContract, AHangingQueueDelaysNoOther) {
  auto hang = this->port_.hang(this->queue(port::QueueName::kBackups));
  this->queue(port::QueueName::kBackups).submit(this->step(1));
  this->queue().submit(this->step(2));
  ASSERT_TRUE(this->becomes_idle(this->queue()));
  EXPECT_EQ(this->done_, std::vector<int>{2});
  hang.reset();
  ASSERT_TRUE(this->becomes_idle(this->queue(port::QueueName::kBackups)));
  EXPECT_EQ(this->done_, (std::vector<int>{2, 1}));
}

TYPED_TEST_P(JobContract, AnOwnerThatGoesFirstHearsNothing) {
  auto hang = this->port_.hang(this->queue());
  {
    port::JobHandle handle;
    this->queue().submit(handle, this->step(1, port::IfCancelled::kSkip));
    this->queue().submit(handle, this->step(2, port::IfCancelled::kRun));
  }
  hang.reset();
  ASSERT_TRUE(this->becomes_idle(this->queue()));
  EXPECT_EQ(this->ran_, std::vector<int>{2});
  EXPECT_TRUE(this->done_.empty());
}

TYPED_TEST_P(JobContract, DestroyingAHangingQueueDoesNotWait) {
  auto own = this->port_.queues().create("test", port::Priority::kLow);
  auto hang = this->port_.hang(*own);
  port::JobHandle handle;
  own->submit(handle, this->step(1));
  own.reset();
  EXPECT_FALSE(handle.is_pending());
  hang.reset();
  this->queue().submit(this->step(2));
  ASSERT_TRUE(this->becomes_idle(this->queue()));
  EXPECT_EQ(this->ran_, std::vector<int>{2});
}

TYPED_TEST_P(JobContract, AJobMayDestroyItsQueueWhenItIsDone) {
  auto own = this->port_.queues().create("test", port::Priority::kNormal);
  own->submit(port::make_job(
      port::IfCancelled::kRun, [] { return 0; }, [&](int) { own.reset(); }));
  own->submit(port::make_job(
      port::IfCancelled::kRun, [] { return 0; }, [](int) { ADD_FAILURE(); }));
  EXPECT_TRUE(this->port_.run_until([&] { return own == nullptr; }, minutes(1)));
}

TYPED_TEST_P(JobContract, AJobCallsTheLoopOnlyWhileItsOwnerExists) {
  struct Asking final : port::Job {
    Asking(std::vector<int>& results_in, port::JobHandle& handle_in)
        : results(results_in),
          handle(handle_in) {}
    void run() override {
      results.push_back(call_on_loop([this] { handle.cancel(); }));
      results.push_back(call_on_loop([] { ADD_FAILURE(); }));
    }
    std::vector<int>& results;
    port::JobHandle& handle;
  };
  port::JobHandle handle;
  this->queue().submit(handle, std::make_unique<Asking>(this->ran_, handle));
  ASSERT_TRUE(this->becomes_idle(this->queue()));
  this->queue().submit(handle, std::make_unique<Asking>(this->ran_, handle));
  this->queue().drain();
  EXPECT_EQ(this->ran_, (std::vector<int>{1, 0, 1, 0}));
}

TYPED_TEST_P(JobContract, ASaveReplacesAndRemovesFilesAndLeavesNothingElse) {
  port::Disk& disk = this->port_.disk();
  const std::string top = this->port_.scratch();
  ASSERT_TRUE(disk.make_directories(top + "/d"));
  ASSERT_TRUE(disk.write_file(top + "/a", "old", 0644));
  ASSERT_TRUE(disk.write_file(top + "/gone", "old", 0644));
  Result<> saved = fail(Code::kInternal, "not done");
  this->queue().submit(port::make_save_job(
      disk, {top, {{top + "/a", "A"}, {top + "/d/b", "B"}, {top + "/gone", {}}}},
      [&](Result<> outcome) { saved = std::move(outcome); }));
  ASSERT_TRUE(this->becomes_idle(this->queue()));
  ASSERT_TRUE(saved) << saved.error().message;
  EXPECT_EQ(*disk.read_file(top + "/a"), "A");
  EXPECT_EQ(disk.stat(top + "/a")->mode, 0600u);
  EXPECT_EQ(*disk.read_file(top + "/d/b"), "B");
  EXPECT_EQ(*disk.list(top), (std::vector<std::string>{"a", "d"}));

  EXPECT_FALSE(port::save(disk, {top, {{top + "/a", "newer"}, {top + "/absent/b", "B"}}}));
  EXPECT_EQ(*disk.read_file(top + "/a"), "A");
  EXPECT_EQ(*disk.list(top), (std::vector<std::string>{"a", "d"}));
}

REGISTER_TYPED_TEST_SUITE_P(JobContract,
                            JobsRunInOrderAndReportOnTheLoop,
                            DrainFinishesEverythingSubmitted,
                            AHangingQueueDelaysNoOther,
                            AnOwnerThatGoesFirstHearsNothing,
                            DestroyingAHangingQueueDoesNotWait,
                            AJobMayDestroyItsQueueWhenItIsDone,
                            AJobCallsTheLoopOnlyWhileItsOwnerExists,
                            ASaveReplacesAndRemovesFilesAndLeavesNothingElse);

}  // namespace coracle::contract
