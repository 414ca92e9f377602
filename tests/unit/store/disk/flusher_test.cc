// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/flusher.h"

#include "tests/unit/store/stored_state.h"

namespace coracle::store {
namespace {

struct FlusherTest : StoredState, FlushListener {
  FlusherTest() { EXPECT_TRUE(reserve.keep()); }
  ~FlusherTest() override { queue->drain(); }
  void on_flushed() override { ++flushes; }
  void on_state_failed(Error) override { ++failures; }
  Applied applied_now() override { return {{1, state->applied()}, log->end(), {}}; }

  void put_many(size_t count, size_t bytes = 1) {
    for (size_t i = 0; i < count; ++i)
      put(std::to_string(next_name++), std::string(bytes, 'x'));
  }
  int flushes_within(Duration time) {
    const int before = flushes;
    world.run_for(time);
    return flushes - before;
  }
  void flush_now() {
    flusher.flush_all();
    queue->drain();
  }
  void fill_segments(int count) {
    const std::string payload(3000, 'x');
    for (int i = 0; i < count; ++i) {
      const LogItem item{RecordType::kEntry, log->end().next_index, 1, 0, payload};
      log->appended(log->plan({&item, 1}).value());
      state->skip(std::max(state->applied(), item.index));
    }
  }

  StoreOptions options{kDirectory};
  std::unique_ptr<Log> log = Log::open({"/store/log", 4096, 4}, disk).value();
  std::shared_ptr<StreamPins> pins = std::make_shared<StreamPins>();
  Reserve reserve{disk, "/store/reserve"};
  std::unique_ptr<port::JobQueue> queue = machine.create_queue();
  Flusher flusher{
      {writer, state->memtable(), *log, machine.clock(), *queue, pins, reserve, disk, options},
      *this};
  int next_name = 0;
  int flushes = 0;
  int failures = 0;
};

TEST_F(FlusherTest, AFullMemtableIsFlushedAtOnceAndOnlyTheFirstFlushIsDurable) {
  put_many(limits::kMemtableRowsMax);
  const uint64_t first = state->applied();
  flusher.consider();
  put_many(limits::kMemtableRowsMax);
  flusher.consider();
  flusher.flush_all();
  EXPECT_TRUE(flusher.must_wait());
  EXPECT_EQ(flushes_within(milliseconds(10)), 2);
  EXPECT_TRUE(state->memtable().clean());
  EXPECT_EQ(flusher.durable(), first);
  EXPECT_EQ(flusher.bytes_used(), writer->bytes_used());
  EXPECT_EQ(flushes_within(minutes(600)), 0);
}

TEST_F(FlusherTest, AFlushCancelsTheTimerAndALaterWishDoesNotDelayIt) {
  flusher.flush_within(seconds(1));
  flusher.flush_within(seconds(9));
  EXPECT_EQ(flushes_within(seconds(2)), 1);
  flusher.flush_within(seconds(1));
  flush_now();
  EXPECT_EQ(flushes_within(seconds(10)), 0);
  flusher.flush_within(seconds(1));
  flusher.stop();
  flush_now();
  EXPECT_EQ(flushes_within(seconds(10)), 0);
  EXPECT_EQ(flushes, 2);
}

TEST_F(FlusherTest, TheLogIsRecycledBeforeItsLastSegmentIsNeeded) {
  flush_now();
  fill_segments(2);
  flusher.consider();
  EXPECT_EQ(flushes_within(seconds(1)), 0);
  fill_segments(1);
  flusher.consider();
  EXPECT_EQ(flushes_within(seconds(1)), 1);
  EXPECT_EQ(log->free_segments(), 3u);
}

TEST_F(FlusherTest, AReaderOfAnOldStateDelaysTheCheckpointButAStreamDoesNot) {
  ASSERT_TRUE(reader->begin() && reader->contains("/"));
  fill_segments(3);
  flusher.consider();
  const int attempts = flushes_within(milliseconds(100));
  EXPECT_TRUE(attempts > 2 && attempts < 12) << attempts;
  EXPECT_EQ(flusher.durable(), 0u);
  pins->streams = 1;
  world.run_for(milliseconds(30));
  EXPECT_EQ(flusher.durable(), state->applied());
}

TEST_F(FlusherTest, AFailedWriteEndsAllFlushesAndKeepsTheRows) {
  put("a");
  disk.faults().io_error_at = disk.platter().operations() + 1;
  flush_now();
  flush_now();
  flusher.consider();
  world.run_for(minutes(20));
  EXPECT_EQ(std::tuple(failures, flushes), std::tuple(1, 0));
  EXPECT_EQ(listing(), "a=v");
}

TEST_F(FlusherTest, AFullDiskIsTriedEveryFiveSecondsUntilTheMemtableIsStuck) {
  disk.faults().capacity = disk.platter().bytes_used();
  put_many(1, 600'000);
  flush_now();
  EXPECT_TRUE(flusher.full() && !flusher.stuck());
  put_many(4 * limits::kMemtableRowsMax);
  put("0");
  flusher.consider();
  EXPECT_TRUE(flusher.stuck());
  EXPECT_EQ(flushes_within(seconds(4)), 0);
  EXPECT_EQ(flushes_within(seconds(2)), 1);
  disk.faults().capacity = UINT64_MAX;
  world.run_for(seconds(5));
  EXPECT_TRUE(!flusher.full() && state->memtable().clean());
  EXPECT_TRUE(disk.stat("/store/reserve"));
  EXPECT_EQ(state->count(prefix, "").value(), 1 + 4 * limits::kMemtableRowsMax);
}

TEST_F(FlusherTest, TheReserveTakesAFlushOnAFullDisk) {
  put_many(1, 100'000);
  disk.faults().capacity = disk.platter().bytes_used();
  flush_now();
  EXPECT_TRUE(flusher.full() && state->memtable().clean());
  EXPECT_LT(flusher.capacity(), 400'000u);
  remove("0");
  flusher.consider();
  EXPECT_GT(flushes_within(seconds(1)), 0);
}

TEST_F(FlusherTest, AFullDiskThatOthersHaveFoundIsCheckedAfterFiveSeconds) {
  flusher.assume_full();
  EXPECT_EQ(flushes_within(seconds(4)), 0);
  EXPECT_TRUE(flusher.full());
  EXPECT_EQ(flushes_within(seconds(2)), 1);
  EXPECT_FALSE(flusher.full());
}

TEST_F(FlusherTest, AReplacedStateIsDurableAndNeedsNoFlush) {
  fill_segments(3);
  put_many(1, 50'000);
  restart();
  flusher.assume_full();
  flusher.restart(applied_now());
  EXPECT_FALSE(flusher.full());
  EXPECT_EQ(flusher.durable(), state->applied());
  EXPECT_EQ(flusher.bytes_used(), writer->bytes_used());
  EXPECT_EQ(log->free_segments(), 3u);
  EXPECT_EQ(flushes_within(seconds(10)), 0);
}

TEST_F(FlusherTest, TheFileShrinksOnlyAfterTheLastStreamHasEnded) {
  put_many(3, 500'000);
  flush_now();
  pins->streams = 1;
  for (const char* name : {"0", "1", "2"})
    remove(name);
  flusher.consider();
  EXPECT_EQ(flushes_within(seconds(4)), 1);
  EXPECT_GT(writer->bytes_free(), 1'000'000u);
  pins->streams = 0;
  world.run_for(seconds(2));
  EXPECT_LT(disk.stat(kDatabase)->size, 100'000u);
}

TEST_F(FlusherTest, ANearlyFullDatabaseIsWarnedOfOnce) {
  EXPECT_EQ(std::tuple(flusher.bytes_used(), flusher.capacity()),
            std::tuple(writer->bytes_used(), options.bytes_max));
  static int warnings;
  warnings = 0;
  set_log_sink([](Level level, std::string_view) {
    warnings += level == Level::kWarn || level == Level::kError;
  });
  flush_now();
  EXPECT_EQ(warnings, 0);
  options.bytes_max = writer->bytes_used();
  flush_now();
  flush_now();
  EXPECT_EQ(warnings, 1);
}

}  // namespace
}  // namespace coracle::store
