// SPDX-License-Identifier: GPL-2.0-or-later
// What Raft wants durable on its way to the log, and the log as Raft reads it back.
#include "store/disk/appender.h"

#include "store/replication/raft_log.h"
#include "tests/unit/store/stored_state.h"

namespace coracle::store {
namespace {

struct AppenderTest : ::testing::Test, AppendListener {
  AppenderTest() {
    set_log_sink([](Level, std::string_view) {});
    EXPECT_TRUE(open());
  }
  ~AppenderTest() override { queue->drain(); }
  void on_stored(std::vector<raft::Message> responses) override {
    events += "stored" + std::to_string(responses.at(0).index) + " ";
  }
  void on_install(const raft::Snapshot&) override { events += "install "; }
  void on_commit_stored() override { events += "commit "; }
  void on_log_full() override { events += "full "; }
  void on_growth_failed() override { events += "no-growth "; }
  void on_log_failed(Error) override { events += "failed "; }
  raft::Index commit_to_record() const override { return commit; }

  Result<> open(const Applied& applied = {}) {
    log = TRY(Log::open(options, disk));
    raft_log.emplace(*log);
    appender.emplace(Appender::Parts{*log, *raft_log, disk, *queue, world.machine().clock()},
                     *this);
    return raft_log->recover(applied);
  }
  static raft::Message entries(raft::Term term,
                               raft::Index first,
                               raft::Index last,
                               size_t bytes = 1) {
    raft::Message message{.type = raft::MessageType::kStorageAppend};
    for (raft::Index index = first; index <= last; ++index)
      message.entries.push_back({term, index, {}, raft::Payload(std::string(bytes, 'x'))});
    message.responses.push_back({.index = last});
    return message;
  }
  // Returns what the listener has heard.
  std::string run() {
    appender->start();
    queue->drain();
    return std::exchange(events, {});
  }
  std::string store(raft::Message message) {
    appender->push(std::move(message));
    return run();
  }
  // The term of each entry that Raft can read.
  std::string terms(uint64_t bytes_max = UINT64_MAX) {
    const auto read =
        raft_log->entries(raft_log->first_index(), raft_log->last_index() + 1, bytes_max);
    if (!read) return read.error().message;
    std::string all;
    for (const raft::Entry& entry : *read) {
      EXPECT_EQ(raft_log->term(entry.index), entry.term);
      all += std::to_string(entry.term);
    }
    return all;
  }
  void make_durable() { log->set_durable(log->end().next_index - 1, log->end()); }
  void flip(int segment, uint64_t at) { disk.flip_bits("/log/" + std::to_string(segment), at, 1); }

  port_sim::World world{1};
  port_sim::SimDisk& disk = world.machine().disk();
  std::unique_ptr<port::JobQueue> queue = world.machine().create_queue();
  LogOptions options{"/log", 4096, 3};
  std::unique_ptr<Log> log;
  std::optional<RaftLog> raft_log;
  std::optional<Appender> appender;
  raft::Index commit = 0;
  std::string events;
};

TEST_F(AppenderTest, AVoteIsWrittenOnlyWhenItChanges) {
  for (const auto& [term, vote, appends] :
       {std::tuple(1u, 0u, 1u), {1, 0, 1}, {1, 2, 2}, {1, 2, 2}, {2, 2, 3}}) {
    raft::Message message = entries(0, 1, 0);
    message.term = term;
    message.vote = vote;
    message.commit = 7;
    EXPECT_EQ(store(message), "stored0 ");
    EXPECT_EQ(appender->appends(), appends);
  }
  EXPECT_EQ(store(entries(2, 1, 1)), "stored1 ");
  ASSERT_TRUE(open());
  EXPECT_EQ(raft_log->hard_state(), (raft::HardState{2, 2, 0}));
}

TEST_F(AppenderTest, TheCommitIndexGoesAlongWithEntriesOrIsWrittenOnRequest) {
  commit = 1;
  store({.term = 3, .vote = 2});
  EXPECT_EQ(raft_log->hard_state().commit, 0u);
  store(entries(3, 1, 3));
  EXPECT_EQ(raft_log->hard_state().commit, 1u);
  appender->push_commit(3);
  EXPECT_EQ(run(), "commit ");
  appender->push_commit(2);
  EXPECT_EQ(run(), "commit ");
  EXPECT_EQ(appender->appends(), 3u);
  store(entries(3, 4, 4));
  ASSERT_TRUE(open());
  EXPECT_EQ(raft_log->hard_state(), (raft::HardState{3, 2, 3}));
}

TEST_F(AppenderTest, AVoteBehindAFullBatchWaitsForTheNextOne) {
  appender->push(entries(1, 1, 1, log->batch_bytes_max() - kRecordHeaderBytes));
  EXPECT_EQ(store({.term = 2}), "stored1 ");
  EXPECT_EQ(appender->appends(), 2u);
}

TEST_F(AppenderTest, EntriesBehindASnapshotWaitForItsInstallation) {
  raft::Message message = entries(2, 11, 11);
  message.term = 2;
  message.snapshot = {10, 2};
  appender->push(entries(1, 1, 1));
  EXPECT_EQ(store(message), "stored1 install ");
  EXPECT_EQ(store(entries(2, 12, 12)), "");
  EXPECT_EQ(std::tuple(raft_log->last_index(), log->end().term), std::tuple(1u, 2u));
  log->jump(10);
  raft_log->jump({2, 10});
  EXPECT_EQ(raft_log->cached_bytes(), 0u);
  EXPECT_EQ(log->first_index(), 11u);
  EXPECT_EQ(log->point_for(0).next_index, 11u);
  appender->install_ended();
  queue->drain();
  EXPECT_EQ(events, "stored11 stored12 ");
  EXPECT_EQ(terms(), "22");
}

TEST_F(AppenderTest, NothingIsWrittenAfterAFailedWrite) {
  disk.faults().io_error_at = disk.platter().operations() + 1;
  EXPECT_EQ(store(entries(1, 1, 1)), "failed ");
  const uint64_t operations = disk.platter().operations();
  appender->grow();
  EXPECT_EQ(store(entries(1, 2, 2)), "");
  EXPECT_EQ(disk.platter().operations(), operations);
}

TEST_F(AppenderTest, AnEntryLargerThanASegmentFailsTheLog) {
  EXPECT_EQ(store(entries(1, 1, 1, 5000)), "failed ");
  EXPECT_EQ(store(entries(1, 2, 2)), "");
}

TEST_F(AppenderTest, AFullLogLosesNothingOfWhatWaits) {
  store(entries(1, 1, 3, 2000));
  EXPECT_EQ(log->room(), 4096 - log->end().offset);
  raft::Message message = entries(2, 4, 4, 2000);
  message.term = 2;
  EXPECT_EQ(store(message), "full ");
  EXPECT_TRUE(appender->stuck());
  EXPECT_EQ(appender->waiting_bytes(), record_bytes(2000));
  disk.faults().capacity = disk.platter().bytes_used();
  appender->grow();
  queue->drain();
  EXPECT_EQ(std::exchange(events, {}), "no-growth ");
  EXPECT_FALSE(disk.stat("/log/3"));
  disk.faults().capacity = UINT64_MAX;
  appender->grow();
  appender->grow();
  queue->drain();
  EXPECT_EQ(events, "stored4 ");
  EXPECT_EQ(log->segments(), 4u);
  EXPECT_EQ(appender->waiting_bytes(), 0u);
  ASSERT_TRUE(open());
  EXPECT_EQ(terms(), "1112");
  EXPECT_EQ(log->end().term, 2u);
}

TEST_F(AppenderTest, TheLogGrowsToSixteenSegmentsAtMost) {
  for (int i = 0; i < 20; ++i) {
    appender->grow();
    queue->drain();
  }
  EXPECT_EQ(log->segments(), 16u);
}

TEST_F(AppenderTest, EntriesForAnotherMemberAreKeptUnlessTheDiskIsFull) {
  store(entries(1, 1, 3, 2000));
  make_durable();
  log->keep_behind(0);
  EXPECT_EQ(store(entries(1, 4, 4)), "stored4 ");
  EXPECT_EQ(log->segments(), 3u);
  EXPECT_EQ(store(entries(1, 5, 5, 2000)), "stored5 ");
  EXPECT_EQ(std::tuple(log->segments(), raft_log->first_index()), std::tuple(4u, 1u));
  disk.faults().capacity = disk.platter().bytes_used();
  EXPECT_EQ(store(entries(1, 6, 6, 2000)), "stored6 ");
  EXPECT_EQ(std::tuple(log->segments(), raft_log->first_index()), std::tuple(4u, 2u));
}

TEST_F(AppenderTest, AnExtraSegmentThatCannotBeCompletedIsLeftOut) {
  ASSERT_TRUE(disk.write_file("/log/3", "", 0600));
  disk.faults().capacity = disk.platter().bytes_used();
  ASSERT_TRUE(open());
  EXPECT_EQ(log->segments(), 3u);
  options.segments = 4;
  EXPECT_FALSE(open());
}

TEST_F(AppenderTest, AnOverwrittenSuffixIsGoneFromMemoryAndFromTheDisk) {
  options.segments = 4;
  ASSERT_TRUE(open());
  store(entries(1, 1, 2, 1000));
  const size_t two_entries = raft_log->cached_bytes();
  store(entries(2, 3, 4, 1000));
  store(entries(3, 5, 6, 1000));
  store(entries(4, 2, 2, 1000));
  EXPECT_EQ(raft_log->cached_bytes(), two_entries);
  store(entries(4, 3, 5));
  for (int source = 0; source < 4; ++source) {
    EXPECT_EQ(terms(), "14444") << source;
    EXPECT_EQ(terms(0), "1");
    EXPECT_EQ(terms(2048), "14");
    EXPECT_FALSE(raft_log->term(6));
    if (source == 1) {
      ASSERT_TRUE(open());
    } else {
      raft_log->release(5, 5);
    }
  }
  EXPECT_EQ(raft_log->cached_bytes(), 0u);
}

TEST_F(AppenderTest, RecycledEntriesAreExpiredButTheTermBeforeTheFirstIsKnown) {
  for (raft::Index index = 1; index <= 6; ++index) {
    store(entries((index + 1) / 2, index, index, 2000));
    make_durable();
  }
  EXPECT_EQ(error_code(raft_log->entries(3, 5, UINT64_MAX)), Code::kExpired);
  raft_log->release(6, 6);
  EXPECT_EQ(terms(), "233");
  EXPECT_EQ(raft_log->term(3), 2u);
  EXPECT_FALSE(raft_log->term(2));
  EXPECT_EQ(error_code(raft_log->snapshot()), Code::kUnavailable);
}

TEST_F(AppenderTest, RecoveryKeepsNoEntryThatALeaderHasOverwrittenBeforeTheAppliedOne) {
  store(entries(1, 1, 4));
  store(entries(2, 2, 2));
  ASSERT_TRUE(open({{2, 2}, {}, {}}));
  EXPECT_EQ(std::tuple(raft_log->first_index(), raft_log->last_index()), std::tuple(3u, 2u));
  EXPECT_EQ(raft_log->cached_bytes(), 0u);
  EXPECT_EQ(error_code(open({{2, 2}, {.sequence = 5, .batch = 9}, {}})), Code::kCorrupt);
}

TEST_F(AppenderTest, MemoryForEntriesIsBoundedOnceTheyAreAppliedAndAtAStart) {
  options = {"/large", 2 << 20, 1};
  ASSERT_TRUE(open());
  store(entries(1, 1, 6, 200'000));
  EXPECT_EQ(appender->appends(), 6u);
  raft_log->release(0, 0);
  EXPECT_GT(raft_log->cached_bytes(), kLogCacheBytesMax);
  raft_log->release(6, 0);
  const size_t five_entries = raft_log->cached_bytes();
  EXPECT_EQ(five_entries / 200'000, 5u);
  ASSERT_TRUE(open());
  EXPECT_EQ(raft_log->cached_bytes(), five_entries);
  EXPECT_EQ(terms(), "111111");
  EXPECT_EQ(terms(450'000), "11");
}

TEST_F(AppenderTest, AnEntryThatRotsAfterItsSyncMarksTheLogAsDamaged) {
  store(entries(1, 1, 2, 100));
  raft_log->release(2, 2);
  flip(0, kSegmentHeaderBytes + 100);
  EXPECT_EQ(error_code(raft_log->entries(1, 3, UINT64_MAX)), Code::kCorrupt);
  EXPECT_TRUE(raft_log->damaged());
}

TEST_F(AppenderTest, DamageBeforeALaterSegmentIsFoundInAnyHeaderOrEntry) {
  store(entries(1, 1, 3, 2000));
  store(entries(1, 4, 4));
  for (int segment = 0; segment < 3; ++segment) {
    for (const uint64_t at : {30, 1000}) {
      flip(segment, at);
      EXPECT_EQ(error_code(open()), Code::kCorrupt) << segment << " " << at;
      flip(segment, at);
    }
  }
}

TEST_F(AppenderTest, ASegmentWithOnlyATornBatchIsUsedAgain) {
  store(entries(1, 1, 2, 2000));
  flip(1, 1000);
  ASSERT_TRUE(open());
  EXPECT_EQ(log->free_segments(), 2u);
  store(entries(2, 2, 3, 2000));
  ASSERT_TRUE(open());
  EXPECT_EQ(terms(), "122");
}

TEST_F(AppenderTest, TheRestOfATornBatchNeverContinuesItsReplacement) {
  store(entries(1, 1, 1));
  const uint64_t torn = log->end().offset;
  store(entries(1, 2, 4));
  flip(0, torn + kRecordHeaderBytes);
  ASSERT_TRUE(open());
  store(entries(2, 2, 2));
  ASSERT_TRUE(open());
  EXPECT_EQ(terms(), "12");
}

TEST_F(AppenderTest, ARecoveredLogKnowsWhereItsUnappliedEntriesBegin) {
  store(entries(1, 1, 2, 2000));
  store(entries(1, 3, 3));
  store({.term = 2});
  for (raft::Index applied = 0; applied <= 3; ++applied) {
    ASSERT_TRUE(open());
    ASSERT_TRUE(open({{1, applied}, log->point_for(applied), {}}));
    EXPECT_EQ(terms(), std::string(3 - applied, '1'));
  }
  ASSERT_TRUE(open());
  log->set_durable(0, log->end());
  EXPECT_EQ(log->free_segments(), 1u);
}

TEST_F(AppenderTest, WhatWaitsSharesABatchButNeverOvertakes) {
  commit = 1;
  appender->push({.term = 2, .vote = 3});
  appender->push(entries(2, 1, 1));
  EXPECT_EQ(store(entries(2, 2, 2)), "stored1 stored2 ");
  EXPECT_EQ(appender->appends(), 1u);
  EXPECT_EQ(raft_log->hard_state(), (raft::HardState{2, 3, 1}));
  appender->push(entries(2, 3, 4, 2000));
  EXPECT_EQ(store(entries(2, 5, 5)), "stored4 stored5 ");
  raft_log->release(5, 5);
  EXPECT_EQ(terms(), "22222");
}

TEST_F(AppenderTest, AVoteCountsTowardsTheSizeOfABatch) {
  raft::Message message = entries(1, 1, 1, log->batch_bytes_max() - kRecordHeaderBytes);
  message.term = 1;
  EXPECT_EQ(store(message), "stored1 ");
  EXPECT_EQ(appender->appends(), 2u);
}

TEST_F(AppenderTest, ABatchFitsIntoTheSmallestSegment) {
  options.segment_bytes = 2048;
  store(entries(1, 1, 1));
  ASSERT_TRUE(open());
  appender->grow();
  queue->drain();
  EXPECT_LT(log->batch_bytes_max(), 2048u);
  EXPECT_EQ(disk.platter().root().entries.at("log")->durable_entries.size(), 4u);
}

TEST_F(AppenderTest, TheSegmentsOfANewLogAreDurable) {
  EXPECT_EQ(disk.platter().root().entries.at("log")->durable_entries.size(), 3u);
}

}  // namespace
}  // namespace coracle::store
