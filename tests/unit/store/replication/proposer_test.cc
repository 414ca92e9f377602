// SPDX-License-Identifier: GPL-2.0-or-later
// The proposer alone: the test takes the part of Raft.
#include "store/replication/proposer.h"

#include "base/search.h"
#include "store/stored_size.h"
#include "tests/unit/store/stored_state.h"

namespace coracle::store {
namespace {

struct ProposerTest : StoredState, FlushListener, AppendListener {
  ProposerTest() {
    appender.emplace(Appender::Parts{*log, raft_log, disk, *queue, machine.clock()}, *this);
  }
  ~ProposerTest() override { queue->drain(); }
  void on_flushed() override {}
  void on_state_failed(Error) override {}
  Applied applied_now() override { return applied(); }
  void on_stored(std::vector<raft::Message>) override {}
  void on_install(const raft::Snapshot&) override {}
  void on_commit_stored() override {}
  void on_log_full() override {}
  void on_growth_failed() override {}
  void on_log_failed(Error) override {}
  raft::Index commit_to_record() const override { return 0; }

  static Proposal write_of(const std::string& name, uint64_t expected = 0, size_t bytes = 1) {
    return {Operation::kPut,
            &api::kConfigMap,
            "d",
            name,
            config_map("d", name, std::string(bytes, 'x')),
            expected};
  }
  Outcome& propose(Proposal proposal) {
    Outcome& outcome = outcomes.emplace_back();
    OutcomeCallback done = outcome.callback();
    outcome.handle = done.handle();
    proposer.propose(std::move(proposal), std::move(done));
    return outcome;
  }
  void take_foreign(const std::string& key,
                    const std::string& text,
                    uint64_t expected = 0,
                    bool contended = false) {
    const std::string mutation = Mutation{Operation::kPut, expected, key, text, {2, 100}}.encode();
    proposer.take_foreign(raft::Payload(Forwarded{{}, contended, mutation}.encode()));
  }
  // Returns the number of new entries.
  size_t form(Stance stance = Stance::kLeading, uint64_t bytes_max = UINT64_MAX) {
    const auto batch = proposer.form(stance, state->applied() + entries.size() + 1, 1, bytes_max);
    entries.insert(entries.end(), batch.begin(), batch.end());
    return batch.size();
  }
  void commit() {
    for (const raft::Payload& entry : std::exchange(entries, {})) {
      const raft::Index index = state->applied() + 1;
      if (const auto mutation = Mutation::decode(entry.view())) {
        proposer.applied(*mutation, index, state->apply(*mutation, index, {}));
      } else {
        state->skip(index);
        proposer.refused(Refusal::decode(entry.view()).value());
      }
    }
  }
  std::string answer(const Outcome& outcome) {
    proposer.deliver_refusals();
    return outcome.error ? outcome.error->message : outcome.ok() ? "ok" : "";
  }
  std::string decide(Proposal proposal, Stance stance = Stance::kLeading) {
    const Outcome& outcome = propose(std::move(proposal));
    form(stance);
    commit();
    return answer(outcome);
  }
  void let_wait_for_log(size_t bytes) {
    appender->push({.entries = {{1, 1, {}, raft::Payload(std::string(bytes, 'x'))}}});
  }

  StoreOptions options{kDirectory};
  std::unique_ptr<Log> log = Log::open({"/store/log", 128 * 1024, 1}, disk).value();
  RaftLog raft_log{*log};
  Reserve reserve{disk, "/store/reserve"};
  std::unique_ptr<port::JobQueue> queue = machine.create_queue();
  Flusher flusher{{writer, state->memtable(), *log, machine.clock(), *queue,
                   std::make_shared<StreamPins>(), reserve, disk, options},
                  *this};
  std::optional<Appender> appender;
  std::deque<Outcome> outcomes;
  Proposer proposer{{machine.clock(), *state, flusher, *log, appender}, {1, 100}};
  std::vector<raft::Payload> entries;
};

TEST_F(ProposerTest, ARefusalWaitsUntilItsCauseIsApplied) {
  Proposal first = write_of("a");
  Proposal second = write_of("b");
  first.claims = second.claims = {{"quota", 1, 1, state->applied()}};
  propose(first);
  const Outcome& same_key = propose(write_of("a"));
  const Outcome& same_claim = propose(second);
  const Outcome& unrelated = propose(write_of("c", 9));
  EXPECT_EQ(form(), 1u);
  EXPECT_EQ(answer(same_key) + answer(same_claim), "");
  EXPECT_PRED2(contains, answer(unrelated), "has been modified");
  proposer.release_deferred(state->applied());
  EXPECT_EQ(answer(same_key), "");
  commit();
  EXPECT_EQ(answer(same_key), "the object already exists");
  EXPECT_PRED2(contains, answer(same_claim), "the state changed");
}

TEST_F(ProposerTest, WithOtherVotersOnlyARefusalByTheStateGoesThroughTheLog) {
  proposer.need_quorum(true);
  const Outcome& conflict = propose(write_of("a", 9));
  const Outcome& large = propose(write_of("b", 0, kStoredBytesMax));
  Proposal broken = write_of("c");
  broken.text = "{";
  const Outcome& invalid = propose(broken);
  EXPECT_EQ(form() + form() + form(), 1u);
  EXPECT_PRED2(contains, answer(large), "the object is larger");
  EXPECT_NE(invalid.error.value().message, "the object's name differs from its key");
  EXPECT_EQ(answer(conflict), "");
  commit();
  EXPECT_PRED2(contains, answer(conflict), "has been modified");
}

TEST_F(ProposerTest, ALostLeadershipDropsWhatWasPlannedAndWhatNeedsALeader) {
  propose(write_of("a"));
  const Outcome& deferred = propose(write_of("a"));
  propose(write_of("b"));
  form();
  entries.clear();
  Proposal planned = write_of("c");
  planned.for_leader = true;
  const Outcome& of_leader = propose(planned);
  take_foreign(key_of_map("d"), config_map("d", "d", "1"));
  const Outcome& ordinary = propose(write_of("a"));
  proposer.lost_leadership();
  EXPECT_PRED2(contains, answer(deferred), "the leader changed");
  EXPECT_PRED2(contains, answer(of_leader), "no longer the leader");
  EXPECT_EQ(form(), 1u);
  commit();
  EXPECT_EQ(answer(ordinary), "ok");
}

TEST_F(ProposerTest, WhatRaftRefusesIsUndoneAndEarlierBatchesStay) {
  const Outcome& earlier = propose(write_of("a"));
  form();
  const uint64_t version = state->applied() + 1;
  const Outcome& update = propose(write_of("a", version));
  propose(write_of("b"));
  EXPECT_EQ(form(), 2u);
  entries.resize(1);
  proposer.not_proposed();
  EXPECT_EQ(answer(update), "too many writes are uncommitted");
  EXPECT_EQ(answer(earlier), "");
  propose(write_of("a", version));
  propose(write_of("b"));
  EXPECT_EQ(form(), 2u);
  commit();
  EXPECT_EQ(proposer.in_flight(), 0u);
}

TEST_F(ProposerTest, AppliedOrRefusedWritesLeaveNoStaleVersionBehind) {
  EXPECT_EQ(decide(write_of("a")), "ok");
  EXPECT_NE(decide(write_of("b", 9)), "ok");
  Proposal misnamed = write_of("other");
  misnamed.name = "c";
  EXPECT_NE(decide(misnamed), "ok");
  for (const char* name : {"a", "b", "c"})
    EXPECT_EQ(decide(write_of(name, put(name))), "ok");
}

TEST_F(ProposerTest, ANewTermOrASnapshotEndsTheWaitForOlderProposals) {
  const Outcome& sent = propose(write_of("a"));
  form();
  proposer.new_term_applied(1);
  EXPECT_EQ(answer(sent), "");
  entries.clear();
  proposer.reset();
  EXPECT_PRED2(contains, answer(sent), "it is unknown");
  EXPECT_EQ(proposer.in_flight(), 0u);
  EXPECT_EQ(decide(write_of("a")), "ok");
}

TEST_F(ProposerTest, AnEntryOfAnotherMemberAnswersNoCallerHere) {
  const Outcome& own = propose(write_of("a"));
  form();
  EXPECT_TRUE(proposer.object_for({1, 100}));
  EXPECT_FALSE(proposer.object_for({2, 100}));
  proposer.refused({{2, 100}, fail(Code::kConflict, "of another")});
  EXPECT_EQ(answer(own), "");
  proposer.expire(world.now() + seconds(20), Stance::kLeading);
  EXPECT_PRED2(contains, answer(own), "it is unknown");
  EXPECT_EQ(proposer.in_flight(), 0u);
}

TEST_F(ProposerTest, ForwardedWritesThatAreMalformedOrReachAFollowerAreDropped) {
  proposer.take_foreign(raft::Payload("no mutation"));
  take_foreign("/no/such/kind", "{}");
  take_foreign(api::storage_key(api::kLease, "n", "l"), "\2\xff\1 is not packed");
  EXPECT_TRUE(proposer.idle());
  take_foreign(key_of_map("a"), config_map("d", "a", "1"));
  EXPECT_EQ(form(Stance::kFollowing), 0u);
  take_foreign(key_of_map("a"), std::string(200'000, 'x'));
  ASSERT_EQ(form(), 1u);
  EXPECT_EQ(Refusal::decode(entries[0].view()).value().error.code, Code::kTooLarge);
}

TEST_F(ProposerTest, TheLeaderEncryptsAForwardedSecretWithItsNewestKey) {
  const std::string key = api::storage_key(api::kSecret, "d", "s");
  vault.add(vault.new_key());
  take_foreign(key, vault.seal(key, object_text(api::kSecret, "s")));
  vault.add(vault.new_key());
  ASSERT_EQ(form(), 1u);
  std::string text(Mutation::decode(entries[0].view())->text);
  EXPECT_TRUE(vault.is_current(key, text) && vault.open(key, text));
  EXPECT_EQ(text, object_text(api::kSecret, "s"));
}

TEST_F(ProposerTest, ABatchFitsIntoTheLogAndIntoWhatRaftTakes) {
  for (const char* name : {"a", "b", "c", "d", "e"})
    propose(write_of(name, 0, 50'000));
  EXPECT_EQ(form(Stance::kWaiting) + form(Stance::kLeading, 40'000), 0u);
  EXPECT_EQ(form(Stance::kLeading, 60'000), 1u);
  EXPECT_EQ(form(), 2u);
  let_wait_for_log(100'000);
  EXPECT_EQ(form(), 0u);
  EXPECT_EQ(form(Stance::kFollowing, 0), 2u);
  for (const char* name : {"f", "g", "h"})
    take_foreign(key_of_map(name), std::string(20'000, 'x'));
  EXPECT_EQ(form(Stance::kLeading, 30'000), 1u);
  let_wait_for_log(200'000);
  EXPECT_EQ(form(), 0u);
}

TEST_F(ProposerTest, NothingIsFormedWhileTheMemtableWaitsForTheDatabase) {
  put("large", std::string(limits::kMemtableBytesMax, 'x'));
  flusher.consider();
  put("large", std::string(limits::kMemtableBytesMax, 'y'));
  propose(write_of("a"));
  EXPECT_EQ(form(), 0u);
  queue->drain();
  EXPECT_EQ(form(), 1u);
}

TEST_F(ProposerTest, AFullDiskTakesADeletionOnlyWhileTheLogAndTheMemtableHaveRoom) {
  const auto delete_new_object = [this] {
    return decide({Operation::kDelete, &api::kConfigMap, "d", "a", "", put("a")});
  };
  flusher.assume_full();
  EXPECT_EQ(delete_new_object(), "ok");
  put("large", std::string(4 * limits::kMemtableBytesMax, 'x'));
  EXPECT_PRED2(contains, delete_new_object(), "the disk is full");
  remove("large");
  let_wait_for_log(log->room());
  EXPECT_PRED2(contains, delete_new_object(), "the disk is full");
}

TEST_F(ProposerTest, TheNumberOfUnansweredWritesIsBounded) {
  for (size_t i = 0; i <= limits::kProposalsMax; ++i) {
    propose({Operation::kDelete, &api::kConfigMap, "d", "a", "", 1});
    form(Stance::kFollowing);
  }
  EXPECT_EQ(proposer.in_flight(), limits::kProposalsMax);
  proposer.end(fail(Code::kUnavailable, "queued"), fail(Code::kTimeout, "sent"));
  EXPECT_EQ(answer(outcomes.front()) + answer(outcomes.back()), "sentqueued");
  EXPECT_EQ(proposer.in_flight(), 0u);
  for (size_t i = 0; i < limits::kProposalsMax; ++i)
    take_foreign(key_of_map("a"), "{}");
  const Outcome& refused = propose(write_of("a"));
  EXPECT_EQ(answer(refused), "too many pending writes");
  EXPECT_EQ(refused.error.value().retry_after_s, 1u);
}

TEST_F(ProposerTest, WritesThatWaitForATurnOrACauseAreAnsweredAtTheEnd) {
  propose(write_of("b"));
  const Outcome& deferred = propose(write_of("b"));
  form();
  proposer.need_quorum(true);
  for (const bool ends : {false, true}) {
    take_foreign(key_of_map("a"), "{}", 9, true);
    const Outcome& delayed = propose(write_of("a", 9));
    EXPECT_EQ(form(), 1u);
    if (ends) {
      proposer.end(fail(Code::kUnavailable, "queued"), fail(Code::kTimeout, "sent"));
      EXPECT_EQ(answer(delayed), "queued");
    } else {
      proposer.lost_leadership();
      EXPECT_EQ(form(Stance::kFollowing), 1u);
    }
  }
  EXPECT_NE(answer(deferred), "");
}

TEST_F(ProposerTest, OnlyAContendedConflictAmongSeveralVotersReservesATurn) {
  put("a");
  for (const auto& [quorum, expected, contended] :
       {std::tuple(false, 9u, true), {true, 0, true}, {true, 9, false}}) {
    proposer.need_quorum(quorum);
    take_foreign(key_of_map("a"), "{}", expected, contended);
    EXPECT_PRED2(contains, decide(write_of("a", 9)), "has been modified");
  }
}

TEST_F(ProposerTest, ADamagedObjectIsCreatedAgainOnlyWhereNobodyElseHasIt) {
  put("a");
  restart();
  damage_row(key_of_map("a"));
  proposer.need_quorum(true);
  EXPECT_PRED2(contains, decide(write_of("a")), "is damaged");
  proposer.need_quorum(false);
  EXPECT_EQ(decide({Operation::kDelete, &api::kConfigMap, "d", "a", "", 0}), "ok");
}

TEST_F(ProposerTest, AForwardedRenewalOfALeaseWaitsOnlyOnTheLeader) {
  const std::string key = api::storage_key(api::kLease, "n", "l");
  take_foreign(key, lease("l", "me"), write(key, lease("l", "me")));
  EXPECT_EQ(proposer.due(Stance::kLeading), world.now() + limits::kLazyWriteDelayMax);
  EXPECT_FALSE(proposer.due(Stance::kFollowing));
  take_foreign(key, lease("l", "you"));
  EXPECT_EQ(proposer.due(Stance::kLeading), Mono{0});
}

}  // namespace
}  // namespace coracle::store
