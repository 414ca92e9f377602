// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/writer.h"

#include <deque>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "api/kind.h"
#include "port/sim/world.h"

namespace coracle::api {
namespace {

// It wants `missing` more writes to succeed. The test answers them.
struct WriterTest : ::testing::Test, Client {
  const State& state() const override { std::abort(); }
  Handle subscribe(ChangeCallback) override { return {}; }
  Handle submit(Call, AnswerCallback done) override {
    sent_at_ms.push_back((world.now() - start).ns / 1'000'000 / 10 * 10);
    return waiting.emplace_back(std::move(done)).handle();
  }
  void reconcile() {
    ++passes;
    if (missing == 0) return;
    Call call;
    call.key = {&kNode, {}, is_one_object ? "gw1" : std::to_string(missing)};
    writer->submit(std::move(call),
                   [this](const Result<ObjectRef>& answer) { missing -= answer ? 1 : 0; });
    if (!has_second_object) return;
    Call second;
    second.key = {&kNode, {}, "gw2"};
    writer->submit(std::move(second));
  }
  void answer(Result<ObjectRef> result) {
    ASSERT_TRUE(world.run_until([this] { return !waiting.empty(); }, minutes(1)));
    AnswerCallback done = std::move(waiting.front());
    waiting.pop_front();
    done.complete(std::move(result));
  }
  void SetUp() override {
    writer.emplace(*this, world.machine().clock(),
                   Writer::Options{{milliseconds(100), milliseconds(400)}},
                   Callback<>{this, &WriterTest::reconcile});
    writer->schedule();
  }

  port_sim::World world{1};
  const Mono start = world.now();
  std::deque<AnswerCallback> waiting;
  std::vector<int64_t> sent_at_ms;
  int missing = 1;
  int passes = 0;
  bool is_one_object = false;
  bool has_second_object = false;
  std::optional<Writer> writer;
};

TEST_F(WriterTest, BacksOffAfterFailuresUntilASuccess) {
  missing = 2;
  for (int i = 0; i < 4; ++i) {
    answer(fail(Code::kUnavailable, "no leader"));
    writer->schedule();  // A change does not end the back-off.
  }
  answer(ObjectRef());
  answer(fail(Code::kUnavailable, "no leader"));
  answer(ObjectRef());
  EXPECT_EQ(sent_at_ms, (std::vector<int64_t>{0, 100, 300, 700, 1100, 1100, 1200}));
}

TEST_F(WriterTest, BacksOffWhenASuccessfulWriteHasNoEffect) {
  is_one_object = true;
  missing = 4;
  for (int i = 0; i < 4; ++i)
    answer(ObjectRef());
  EXPECT_EQ(sent_at_ms, (std::vector<int64_t>{0, 0, 100, 300}));
}

TEST_F(WriterTest, BacksOffWhenSeveralSuccessfulWritesHaveNoEffect) {
  is_one_object = has_second_object = true;
  missing = 3;
  for (int i = 0; i < 6; ++i)
    answer(ObjectRef());
  EXPECT_EQ(sent_at_ms, (std::vector<int64_t>{0, 0, 0, 0, 100, 100}));
}

TEST_F(WriterTest, ASuccessOfOtherWorkResetsTheBackOff) {
  const Duration first = writer->backoff_delay();
  writer->continue_after(fail(Code::kUnavailable, "no leader"));
  writer->continue_after(fail(Code::kUnavailable, "no leader"));
  EXPECT_GT(writer->backoff_delay(), first);
  writer->continue_after({});
  EXPECT_EQ(writer->backoff_delay(), first);
  EXPECT_FALSE(writer->is_paused());
}

TEST_F(WriterTest, WaitsForAnAnswerAndThenSleeps) {
  world.run_for(seconds(1));
  writer->schedule_now();
  world.run_for(seconds(1));
  EXPECT_EQ(passes, 1);
  answer(ObjectRef());
  world.run_for(minutes(60));
  EXPECT_EQ(passes, 2);
}

TEST_F(WriterTest, ANewWishCanEndTheBackOff) {
  answer(fail(Code::kForbidden, "no"));
  EXPECT_EQ(writer->failure(), Code::kForbidden);
  writer->schedule_now();
  answer(ObjectRef());
  EXPECT_EQ(sent_at_ms, (std::vector<int64_t>{0, 0}));
  EXPECT_FALSE(writer->failure());
}

TEST_F(WriterTest, CancelsItsCallsWhenItIsDestroyed) {
  world.run_for(seconds(1));
  ASSERT_TRUE(waiting.front().is_pending());
  writer.reset();
  EXPECT_FALSE(waiting.front().is_pending());
}

}  // namespace
}  // namespace coracle::api
