// SPDX-License-Identifier: GPL-2.0-or-later
// Member 2 of three. The test takes the part of the others, so it decides on each of their
// messages.
#include "base/search.h"
#include "store/backup/backup.h"
#include "store/backup/fence.h"
#include "store/disk/damage.h"
#include "store/disk/rebuild.h"
#include "store/replication/raft_log.h"
#include "store/replication/roster.h"
#include "store/replication/snapshot_keys.h"
#include "tests/unit/store/stored_state.h"

namespace coracle::store {
namespace {

using Type = raft::MessageType;

// The inherited state is that of the leader, from which its snapshots are made.
struct ScriptedPeers : StoredState, Transport {
  ScriptedPeers() {
    roster.granted({1, 1, MemberVerb::kPut, {2, "m2", {"192.0.2.2:6444"}, {}}});
    roster.granted(
        {1, 2, MemberVerb::kPut, {3, "m3", {"[2001:db8::3]:1", "80", "a:b", "a:65536"}, {}}});
    roster.configured({{1, 2, 3}, {}, {}, {}});
    options.joining = Joining{7, 2, roster.members()};
    EXPECT_TRUE(own_disk.make_directories("/pki", 0700) && open());
    put("first");
  }
  ~ScriptedPeers() override { store.reset(); }
  void start(TransportEvents& listener) override { events = &listener; }
  void stop() override { events = nullptr; }
  void set_members(std::span<const PeerAddress> members) override {
    peers.assign(members.begin(), members.end());
  }
  void send(raft::Message message) override { sent.push_back(std::move(message)); }
  void send_snapshot(raft::Message, std::unique_ptr<SnapshotSource> rows) override {
    streams.push_back(std::move(rows));
  }

  void resume_snapshot() override { ++resumptions; }

  Result<> open() {
    store.reset();
    own_vault = {{"/pki/keys", "secret"}, own_disk, own.random()};
    store = TRY(open_store(options, own_vault, own.clock(), own_disk, log_queue, database_queue));
    return {};
  }
  void settle() { world.run_for(milliseconds(10)); }
  Standing standing() { return store->membership().standing(); }
  bool has(const std::string& name) {
    return static_cast<bool>(store->get(api::kConfigMap, "d", name));
  }
  void deliver(raft::Message message) {
    message.to = 2;
    if (message.from == raft::kNobody) message.from = 1;
    const bool is_forwarded = message.type == Type::kPropose || message.type == Type::kReadIndex;
    if (message.term == 0 && !is_forwarded) message.term = term;
    const raft::NodeId from = message.from;
    events->on_message(from, std::move(message));
  }
  // The messages of this type since the last call.
  std::vector<raft::Message> take(Type type) {
    std::vector<raft::Message> taken = std::exchange(sent, {});
    std::erase_if(taken, [type](const raft::Message& each) { return each.type != type; });
    return taken;
  }

  raft::Message snapshot() const {
    return {.type = Type::kSnapshot,
            .to = 2,
            .from = 1,
            .term = term,
            .snapshot = {state->applied(), term, roster.configuration(),
                         raft::Payload(roster.encode())}};
  }
  Result<> send_rows() {
    TRY(events->on_snapshot_begin(1, snapshot()));
    const auto rows =
        prepend_keys(vault.export_keys(),
                     TRY(RowStream::open(kDatabase, disk.sqlite_vfs(), state->memtable(),
                                         state->key_digest(), std::make_shared<StreamPins>())));
    for (std::string chunk; TRY(rows->next(chunk));)
      TRY(events->on_snapshot_chunk(1, chunk));
    settle();
    return {};
  }
  Result<> offer_snapshot() {
    TRY(send_rows());
    last = {term, state->applied()};
    return events->on_snapshot_end(1, snapshot());
  }
  void install() {
    ASSERT_TRUE(offer_snapshot());
    settle();
    ASSERT_EQ(store->version(), last.index);
  }

  static std::string creation(const std::string& name, const std::string& value = "v") {
    return Mutation{Operation::kPut, 0, key_of_map(name), config_map("d", name, value)}.encode();
  }
  void append(const std::string& payload, bool commits = true, raft::EntryType type = {}) {
    const raft::EntryId before = std::exchange(last, {term, last.index + 1});
    deliver({.type = Type::kAppend,
             .log_term = before.term,
             .index = before.index,
             .entries = {{term, last.index, type, raft::Payload(payload)}},
             .commit = commits ? last.index : 0});
    settle();
  }
  void change_members(const MemberRequest& request, bool commits = true) {
    raft::ConfChange change;
    ASSERT_TRUE(roster.judge(request, change));
    append(raft::encode(change), commits, raft::EntryType::kConfChangeV2);
  }
  // Afterwards it is the leader, but has not committed its first entry.
  void elect() {
    deliver({.type = Type::kTimeoutNow});
    settle();
    deliver({.type = Type::kVoteReply, .term = ++term});
    settle();
    ASSERT_EQ(standing().leader, 2u);
  }
  void acknowledge(raft::NodeId from = 1) {
    settle();
    const raft::Index end = standing().members.at(1).match;
    deliver({.type = Type::kAppendReply, .from = from, .index = end});
  }
  void lead() {
    install();
    elect();
    acknowledge();
    settle();
    ASSERT_TRUE(standing().leading);
  }
  // For more than an election timeout, and only as member 1.
  void answer_heartbeats() {
    for (int i = 0; i < 10; ++i) {
      deliver({.type = Type::kHeartbeatReply});
      world.run_for(milliseconds(200));
    }
  }
  void follow() {
    deliver({.type = Type::kHeartbeat, .term = ++term});
    settle();
  }
  Outcome& propose(const std::string& name, const std::string& value = "v") {
    Outcome& outcome = outcomes.emplace_back();
    outcome.handle =
        store->propose({Operation::kPut, &api::kConfigMap, "d", name, config_map("d", name, value)},
                       outcome.callback());
    return outcome;
  }
  void on_change(const api::Change&) { ++changes; }
  void on_standing() { ++changes; }
  void on_answer(Result<> result) { answers += result ? "ok" : result.error().message; }
  Callback<Result<>> answer() { return {this, &ScriptedPeers::on_answer}; }

  Roster roster = Roster::founded(7, {1, "m1", {"192.0.2.1:6444"}, {}});
  raft::Term term = 2;
  raft::EntryId last;
  port_sim::Machine& own = world.machine("member");
  port_sim::SimDisk& own_disk = own.disk();
  port_sim::SimQueue log_queue{own.queues()};
  port_sim::SimQueue database_queue{own.queues()};
  StoreOptions options{
      .directory = "/member", .segment_bytes = 16 * 1024, .segments = 4, .transport = this};
  Vault own_vault;
  std::unique_ptr<Store> store;
  TransportEvents* events = nullptr;
  std::vector<PeerAddress> peers;
  std::vector<raft::Message> sent;
  std::vector<std::unique_ptr<SnapshotSource>> streams;
  std::deque<Outcome> outcomes;
  std::string answers;
  int resumptions = 0;
  int changes = 0;
};

TEST_F(ScriptedPeers, TheTransportGetsTheValidAddressesOfOtherAndFormerMembers) {
  ASSERT_TRUE(add_former_addresses("/member", {"192.0.2.1:6444", "bad", "192.0.2.9:2"}, own_disk) &&
              open());
  std::string all;
  for (const PeerAddress& peer : peers) {
    all += is_former_member(peer.id) ? "former" + std::to_string(peer.id - kFirstFormerMember)
                                     : std::to_string(peer.id);
    for (const port::Endpoint& endpoint : peer.endpoints)
      all += join({" ", endpoint.host, " ", std::to_string(endpoint.port), ","});
  }
  EXPECT_EQ(all, "1 192.0.2.1 6444,3 2001:db8::3 1,former2 192.0.2.9 2,");
  ASSERT_TRUE(store->close());
  EXPECT_EQ(events, nullptr);
  ASSERT_TRUE(open());
  store.reset();
  EXPECT_EQ(events, nullptr);
}

TEST_F(ScriptedPeers, ASnapshotThatDoesNotMatchItsEndIsRefused) {
  const auto refusal = [this](const raft::Message& end) {
    EXPECT_TRUE(send_rows());
    const Result<> ended = events->on_snapshot_end(1, end);
    return ended ? "" : ended.error().message;
  };
  raft::Message end = snapshot();
  end.snapshot.index++;
  EXPECT_PRED2(contains, refusal(end), "does not match");
  end = snapshot();
  end.snapshot.data = raft::Payload(Roster::founded(9, {1, "m1", {}, {}}).encode());
  EXPECT_PRED2(contains, refusal(end), "another cluster");
  settle();
  own_disk.faults().capacity = own_disk.platter().bytes_used() + kReserveBytes / 2;
  EXPECT_PRED2(contains, refusal(snapshot()), "not enough disk space");
  deliver(snapshot());
  settle();
  EXPECT_TRUE(store->version() == 0 && !standing().failed);
}

TEST_F(ScriptedPeers, ANewSnapshotReplacesOneThatIsComingIn) {
  ASSERT_TRUE(events->on_snapshot_begin(1, snapshot()));
  ASSERT_TRUE(events->on_snapshot_chunk(1, std::string(100, 'x')) &&
              events->on_snapshot_chunk(1, "more"));
  install();
  EXPECT_TRUE(has("first"));
  EXPECT_FALSE(own_disk.stat("/member/state.db") || own_disk.stat("/member/room"));
}

TEST_F(ScriptedPeers, ASnapshotEndsWhatRestsOnTheOldState) {
  install();
  const Outcome& forwarded = propose("mine");
  auto backup = store->backup().value();
  put("second");
  ASSERT_TRUE(offer_snapshot());
  EXPECT_EQ(error_code(events->on_snapshot_begin(1, snapshot())), Code::kUnavailable);
  database_queue.set_hanging(true);
  settle();
  EXPECT_EQ(error_code(store->backup()), Code::kUnavailable);
  database_queue.set_hanging(false);
  settle();
  EXPECT_EQ(forwarded.error.value().code, Code::kTimeout);
  EXPECT_EQ(store->figures().durable_applied, last.index);
  EXPECT_EQ(take(Type::kAppendReply).back().index, last.index);
  Result<bool> more = true;
  for (std::string chunk; more && *more;)
    more = backup->next(chunk);
  EXPECT_EQ(error_code(more), Code::kExpired);
}

TEST_F(ScriptedPeers, AFaultAtAnyStepOfAnInstallationLeavesTheOldStateOrTheNew) {
  for (const bool cuts_power : {false, true}) {
    for (uint64_t step = 1;; ++step) {
      SCOPED_TRACE(step);
      const uint64_t before = store->version();
      const std::string name = std::to_string(put("counter"));
      put(name);
      ASSERT_TRUE(offer_snapshot());
      const uint64_t fault = own_disk.platter().operations() + step;
      (cuts_power ? own_disk.faults().power_off_at : own_disk.faults().io_error_at) = fault;
      sent.clear();
      settle();
      const bool is_acknowledged = !take(Type::kAppendReply).empty();
      const bool has_struck = own_disk.platter().operations() >= fault;
      EXPECT_TRUE(is_acknowledged || standing().failed);
      own_disk.power_off();
      store.reset();
      own_disk.power_on();
      own_disk.faults() = {};
      ASSERT_TRUE(open());
      EXPECT_EQ(store->version(), is_acknowledged || has(name) ? last.index : before);
      if (!has_struck) break;
    }
  }
}

TEST_F(ScriptedPeers, AStoreThatStopsDuringAnInstallationStartsWithTheSnapshot) {
  for (const bool closes : {true, false}) {
    put("counter");
    ASSERT_TRUE(offer_snapshot());
    database_queue.set_hanging(true);
    settle();
    database_queue.set_hanging(false);
    EXPECT_TRUE(!closes || store->close());
    ASSERT_TRUE(open());
    EXPECT_EQ(store->version(), last.index);
  }
}

TEST_F(ScriptedPeers, ASnapshotIsRefusedUntilItsKeysAreSaved) {
  vault.add(vault.new_key());
  ASSERT_TRUE(own_disk.remove_tree("/pki") && own_disk.write_file("/pki", "", 0600));
  EXPECT_EQ(error_code(offer_snapshot()), Code::kIo);
  ASSERT_TRUE(own_disk.remove("/pki") && own_disk.make_directories("/pki", 0700));
  install();
  EXPECT_EQ(own_disk.read_file("/pki/keys", 999).value(), vault.text());
}

TEST_F(ScriptedPeers, ASecretWithAnUnknownKeyCondemnsTheMember) {
  install();
  EXPECT_EQ(error_code(own_vault.renew()), Code::kConflict);
  vault.add(vault.new_key());
  const std::string key = api::storage_key(api::kSecret, "d", "s");
  const std::string sealed = vault.seal(key, object_text(api::kSecret, "s"));
  append(Mutation{Operation::kPut, 0, key, sealed}.encode());
  EXPECT_TRUE(standing().damaged);
  EXPECT_FALSE(open());
  ASSERT_TRUE(own_disk.remove_tree("/member") && open());
  write(key, sealed);
  vault = {};
  EXPECT_FALSE(offer_snapshot());
  EXPECT_TRUE(standing().damaged);
}

TEST_F(ScriptedPeers, EntriesThatCannotBeUsedAreSkipped) {
  install();
  append("\x7f of a later release");
  append("not a change", true, raft::EntryType::kConfChangeV2);
  append(creation("first", "again"));
  append(creation("second"));
  EXPECT_TRUE(has("second") && !standing().failed);
  EXPECT_EQ(store->version(), last.index);
}

TEST_F(ScriptedPeers, ARefusalInTheLogAnswersOnlyTheMemberThatAsked) {
  install();
  const Handle handle = store->membership().remove(3, answer());
  settle();
  const raft::ConfChange asked =
      raft::decode_conf_change(take(Type::kPropose).at(0).entries.at(0).data.view()).value();
  const uint64_t sequence = MemberRequest::decode(asked.context)->sequence;
  append(Refusal{{3, sequence}, fail(Code::kConflict, "of another")}.encode());
  change_members({3, sequence, MemberVerb::kPut, {4, "m4", {}, {}}});
  EXPECT_EQ(answers, "");
  change_members({2, sequence, MemberVerb::kPut, {5, "m4", {}, {}}});
  EXPECT_PRED2(contains, answers, "there is a member named m4");
  EXPECT_EQ(peers.size(), 3u);
}

TEST_F(ScriptedPeers, AChangeOfMembersIsKnownAfterAPowerCutOnceItIsApplied) {
  install();
  change_members({1, 1, MemberVerb::kRemove, {2, {}, {}, {}}});
  EXPECT_TRUE(standing().removed);
  EXPECT_TRUE(events->was_removed(2));
  const Outcome& refused = propose("a");
  settle();
  EXPECT_PRED2(contains, refused.error.value().message, "coracle reset");
  ASSERT_TRUE(open());
  EXPECT_TRUE(standing().removed);
}

TEST_F(ScriptedPeers, AMemberThatHearsOfItsRemovalTellsItsListenersAtOnce) {
  install();
  const Outcome& waiting = propose("a");
  settle();
  events->on_removed();
  settle();
  EXPECT_EQ(waiting.error.value().code, Code::kTimeout);
  EXPECT_EQ(standing().leader, raft::kNobody);
}

TEST_F(ScriptedPeers, ABackupHoldsUnappliedWritesButNoChangeOfMembers) {
  install();
  append(creation("unconfirmed"), false);
  change_members({1, 1, MemberVerb::kRemove, {3, {}, {}, {}}}, false);
  std::string bytes;
  const auto source = store->backup().value();
  for (std::string chunk; source->next(chunk).value();)
    bytes += chunk;
  ASSERT_TRUE(disk.write_file("/backup", bytes, 0600));
  const RecoveryReport report = BackupFile::open(disk, "/backup")
                                    .value()
                                    .restore({"/restored", 4096, 4}, vault, disk, {})
                                    .value();
  EXPECT_EQ(std::tuple(report.objects, report.unconfirmed_entries, report.last_version),
            std::tuple(2u, 2u, last.index));
  EXPECT_EQ(report.former_members.size(), 3u);
}

TEST_F(ScriptedPeers, ARestartedMemberServesItsStateOnlyWhenItHasAppliedItsLog) {
  EXPECT_FALSE(store->may_serve_cached());
  install();
  append(creation("a"));
  append(creation("b"));
  ASSERT_TRUE(open());
  settle();
  EXPECT_TRUE(has("a") && !has("b") && !store->may_serve_cached());
  deliver({.type = Type::kHeartbeat, .commit = last.index});
  settle();
  EXPECT_TRUE(store->may_serve_cached());
}

TEST_F(ScriptedPeers, ALongReadSendsHeartbeatsOrTheirRepliesBetweenItsSlices) {
  const auto receivers = [this](Type type) {
    sent.clear();
    has("a");
    own.clock().set_wall(own.clock().wall() + seconds(1));
    has("a");
    std::string all;
    for (const raft::Message& message : take(type))
      all += std::to_string(message.to);
    return all;
  };
  install();
  EXPECT_EQ(receivers(Type::kHeartbeatReply), "1");
  elect();
  EXPECT_EQ(receivers(Type::kHeartbeat), "13");
  own_disk.faults().io_error_at = own_disk.platter().operations() + 1;
  acknowledge();
  propose("a");
  settle();
  EXPECT_EQ(receivers(Type::kHeartbeat), "");
}

TEST_F(ScriptedPeers, ProposalsAreKeptOnlyForALeadershipThatIsAboutToBegin) {
  const auto forward = [this](const std::string& name) {
    deliver({.type = Type::kPropose, .entries = {{.data = raft::Payload(creation(name))}}});
  };
  install();
  forward("to-a-follower");
  elect();
  forward("early");
  settle();
  acknowledge();
  deliver({.type = Type::kPropose,
           .entries = {
               {.type = raft::EntryType::kConfChangeV2, .data = raft::Payload("?")},
               {.type = raft::EntryType::kConfChangeV2,
                .data = raft::Payload(raft::encode(raft::ConfChange{}))},
               {.data = raft::Payload(Word{Word::About::kRowDamaged, "/no/such/kind"}.encode())},
               {.data = raft::Payload(
                    Word{Word::About::kRowDamaged, key_of_map("absent")}.encode())}}});
  acknowledge();
  settle();
  EXPECT_TRUE(has("early") && !has("to-a-follower"));
  EXPECT_EQ(store->version(), last.index + 2);
}

TEST_F(ScriptedPeers, ATrustedReadOnTheLeaderWaitsForWhatIsCommitted) {
  lead();
  propose("a");
  acknowledge();
  const Handle handle = store->confirm(answer(), {.trust_leadership = true});
  EXPECT_TRUE(handle.is_pending());
  settle();
  EXPECT_EQ(answers, "ok");
}

TEST_F(ScriptedPeers, ANewLeaderMakesOneFirstKeyHoweverLongItsCommitTakes) {
  lead();
  propose("a");
  answer_heartbeats();
  acknowledge();
  settle();
  EXPECT_EQ(own_vault.key_ids(), std::vector{own_vault.newest_key_id().value()});
  EXPECT_EQ(Writer::open("/member/state.2.db", own_disk.sqlite_vfs())
                .value()
                ->applied()
                .value()
                ->last.index,
            store->version());
  world.run_for(seconds(3));
  EXPECT_EQ(error_code(own_vault.renew()), Code::kUnavailable);
}

TEST_F(ScriptedPeers, AFailedSnapshotIsSentAgainButOnlyTwoAreReadAtATime) {
  lead();
  deliver({.type = Type::kAppendReply, .from = 3, .index = last.index, .reject = true});
  for (const size_t expected : {1u, 2u, 2u}) {
    deliver({.type = Type::kHeartbeatReply, .from = 3});
    settle();
    EXPECT_EQ(streams.size(), expected);
    events->on_snapshot_sent(3, true);
  }
  deliver({.type = Type::kHeartbeatReply, .from = 3});
  settle();
  streams.clear();
  deliver({.type = Type::kHeartbeatReply, .from = 3});
  settle();
  EXPECT_EQ(streams.size(), 1u);
}

TEST_F(ScriptedPeers, ALeaderSendsASnapshotInPlaceOfAnEntryThatHasRotted) {
  lead();
  answer_heartbeats();
  propose("rotten");
  acknowledge();
  settle();
  own_disk.flip_bits("/member/log/0", own_disk.read_file("/member/log/0", 1 << 20)->find("rotten"),
                     1);
  deliver({.type = Type::kAppendReply, .from = 3, .index = last.index + 1});
  deliver({.type = Type::kHeartbeatReply, .from = 3});
  settle();
  EXPECT_TRUE(standing().leading && store->figures().damaged_log);
  EXPECT_EQ(streams.size(), 1u);
}

TEST_F(ScriptedPeers, AMemberThatCannotReadACommittedEntryGivesUp) {
  options.directory = "/large";
  options.segment_bytes = 2 * kLogCacheBytesMax;
  options.segments = 1;
  ASSERT_TRUE(open());
  install();
  append(creation("a", std::string(kLogCacheBytesMax, 'x')), false);
  ASSERT_TRUE(open());
  own_disk.flip_bits("/large/log/0", 100'000, 1);
  deliver({.type = Type::kHeartbeat, .commit = last.index});
  settle();
  EXPECT_TRUE(standing().damaged);
  EXPECT_FALSE(check_condemned("/large", own_disk));
}

TEST_F(ScriptedPeers, AHangingDatabaseStallsTheMemberAfterTwelveSeconds) {
  options.directory = "/with-a-larger-log";
  options.segment_bytes = 128 * 1024;
  ASSERT_TRUE(open());
  install();
  database_queue.set_hanging(true);
  raft::Message message{.type = Type::kAppend, .log_term = term, .index = last.index};
  for (size_t i = 0; i <= 2 * limits::kMemtableRowsMax; ++i) {
    const std::string name = std::to_string(i);
    message.entries.push_back({term, ++last.index, {}, raft::Payload(creation(name))});
  }
  message.commit = last.index;
  deliver(message);
  world.run_for(seconds(11));
  EXPECT_FALSE(standing().stalled);
  EXPECT_EQ(store->version(), message.commit - 1);
  world.run_for(seconds(2));
  EXPECT_TRUE(standing().stalled);
  database_queue.set_hanging(false);
  settle();
  EXPECT_TRUE(!standing().stalled && store->version() == message.commit);
}

TEST_F(ScriptedPeers, ASnapshotBringsItsMembersAndKeysAndTellsTheFeeds) {
  const Handle feed = store->subscribe({this, &ScriptedPeers::on_change});
  ASSERT_TRUE(own_disk.write_file("/member/state.2.db", std::string(5000, '?'), 0600));
  roster.granted({1, 3, MemberVerb::kPut, {4, "m4", {}, {}}});
  vault.add(vault.new_key());
  const std::string key = api::storage_key(api::kSecret, "d", "s");
  write(key, vault.seal(key, object_text(api::kSecret, "s")));
  for (int i = 0; i < 5; ++i)
    put(std::to_string(i), std::string(70'000, 'x'));
  install();
  EXPECT_EQ(std::tuple(changes, resumptions, peers.size(), store->snapshots_installed()),
            std::tuple(7, 1, 3u, 1u));
  EXPECT_EQ(take(Type::kAppendReply).size(), 1u);
}

TEST_F(ScriptedPeers, AFullLogAndASnapshotWaitForTheFlushThatIsUnderWay) {
  install();
  state->skip(100);
  ASSERT_TRUE(send_rows());
  database_queue.set_hanging(true);
  for (int i = 0; i < 3; ++i)
    append(creation(std::to_string(i), std::string(10'000, 'x')));
  ASSERT_TRUE(events->on_snapshot_end(1, snapshot()));
  settle();
  database_queue.set_hanging(false);
  settle();
  EXPECT_EQ(store->version(), 100u);
  last.index = 100;
  database_queue.set_hanging(true);
  for (int i = 0; i < 6; ++i)
    append(creation(std::to_string(i), std::string(10'000, 'x')));
  EXPECT_EQ(store->figures().log_bytes, options.segments * options.segment_bytes);
  database_queue.set_hanging(false);
  settle();
  EXPECT_EQ(take(Type::kAppendReply).back().index, last.index);
}

TEST_F(ScriptedPeers, AKeyThatCouldNotBeSavedIsSavedAfterTheNextFlush) {
  install();
  ASSERT_TRUE(own_disk.remove_tree("/pki") && own_disk.write_file("/pki", "", 0600));
  append(vault.new_key());
  ASSERT_TRUE(!own_vault.check_kept() && own_disk.remove("/pki") &&
              own_disk.make_directories("/pki", 0700));
  append(creation("a"));
  ASSERT_TRUE(store->close());
  EXPECT_TRUE(own_vault.check_kept());
}

TEST_F(ScriptedPeers, ANewLeaderEncryptsTheSecretsThatTheLastOneHasLeftOnce) {
  write(api::storage_key(api::kSecret, "d", "s"), object_text(api::kSecret, "s"));
  vault.add(vault.new_key());
  lead();
  for (int round = 0; round < 3; ++round)
    acknowledge();
  settle();
  EXPECT_EQ(store->get(api::kSecret, "d", "s")->version(), last.index + 2);
  EXPECT_EQ(store->version(), last.index + 2);
  ASSERT_TRUE(store->close() && own_disk.remove("/pki/keys"));
  EXPECT_EQ(error_code(open()), Code::kCorrupt);
}

TEST_F(ScriptedPeers, NothingThatWasPlannedInAnEarlierLeadershipCounts) {
  lead();
  const Handle undecided = store->membership().remove(3, answer());
  propose("a");
  settle();
  last = {term, last.index + 1};
  follow();
  append("");
  elect();
  acknowledge();
  settle();
  const Outcome& again = propose("a");
  answer_heartbeats();
  acknowledge();
  settle();
  EXPECT_TRUE(again.ok());
  EXPECT_EQ(store->membership().members().size(), 3u);
}

TEST_F(ScriptedPeers, AFollowerAppliesAnyNumberOfEntriesInOneTurn) {
  install();
  raft::Message message{
      .type = Type::kAppend, .log_term = term, .index = last.index, .commit = last.index + 100};
  for (raft::Index index = last.index + 1; index <= message.commit; ++index)
    message.entries.push_back({term, index});
  deliver(message);
  ASSERT_TRUE(world.run_until([this] { return store->version() > last.index; }, seconds(1)));
  EXPECT_EQ(store->version(), message.commit);
}

TEST_F(ScriptedPeers, AMemberWithoutALeaderOnlyAsksForVotesAndAtATimeOfItsOwn) {
  install();
  std::set<int64_t> waits;
  for (options.entropy = 0; options.entropy < 6; ++options.entropy) {
    ASSERT_TRUE(open());
    const Mono start = world.now();
    ASSERT_TRUE(world.run_until([this] { return !take(Type::kPreVote).empty(); }, seconds(2)));
    waits.insert((world.now() - start).ms() / 100);
  }
  EXPECT_GT(waits.size(), 1u);
  EXPECT_EQ(standing().term, term);
}

TEST_F(ScriptedPeers, AnAbsentLeaderIsNotChallengedOnceAnotherLeadsOrWhileTheDiskHangs) {
  install();
  events->on_absent(1);
  follow();
  world.run_for(milliseconds(300));
  EXPECT_TRUE(take(Type::kPreVote).empty());
  log_queue.set_hanging(true);
  append(creation("a"));
  world.run_for(milliseconds(200));
  events->on_absent(1);
  world.run_for(milliseconds(300));
  EXPECT_TRUE(take(Type::kPreVote).empty());
  log_queue.set_hanging(false);
}

TEST_F(ScriptedPeers, FewAppendsAreSentWithoutAnAnswerAndOneToAnUnreachableMember) {
  options.directory = "/large";
  options.segment_bytes = 64 * 1024;
  ASSERT_TRUE(open());
  lead();
  const auto appends_for = [this](int writes) {
    sent.clear();
    for (int i = 0; i < writes; ++i) {
      propose(std::to_string(outcomes.size()));
      world.run_for(milliseconds(1));
    }
    return std::ranges::count_if(take(Type::kAppend), [](const raft::Message& each) {
      return each.to == 1 && !each.entries.empty();
    });
  };
  EXPECT_EQ(appends_for(70), 64);
  acknowledge();
  settle();
  events->on_unreachable(1);
  EXPECT_EQ(appends_for(5), 1);
}

TEST_F(ScriptedPeers, WhatIsKeptForALeadershipIsBoundedEachTime) {
  install();
  for (int round = 0; round < 2; ++round) {
    elect();
    const uint64_t first = standing().members.at(1).match;
    for (int i = 0; i < 2; ++i)
      deliver({.type = Type::kPropose,
               .entries = {{.data = raft::Payload(creation("a", std::string(600'000, 'x')))}}});
    acknowledge();
    settle();
    EXPECT_EQ(standing().members.at(1).match, first + 1) << "one refusal";
    follow();
  }
}

TEST_F(ScriptedPeers, ALeaderThatHasRemovedItselfStepsDown) {
  lead();
  acknowledge(3);
  const Handle handle = store->membership().remove(2, answer());
  acknowledge();
  settle();
  EXPECT_TRUE(standing().removed && !standing().leading);
}

TEST_F(ScriptedPeers, AKnownMemberGetsNewAddressesAndALearnerGoesBesideASilentVoter) {
  roster.granted({1, 3, MemberVerb::kPut, {4, "m4", {}, {}}});
  roster.configured({{1, 2, 3}, {}, {4}, {}});
  lead();
  answer_heartbeats();
  Handle handle = store->membership().put_member({1, "m1", {"192.0.2.9:9"}, {}}, answer());
  acknowledge();
  acknowledge(4);
  settle();
  EXPECT_EQ(peers.at(0).endpoints.at(0).host, "192.0.2.9");
  handle = store->membership().remove(4, answer());
  acknowledge();
  settle();
  EXPECT_EQ(answers, "okok");
}

TEST_F(ScriptedPeers, AnUnfitLeaderTriesEachVoterInTurnAndThenPauses) {
  vault.add(vault.new_key());
  lead();
  run_sql(own_disk, "/member/state.2.db", "UPDATE object SET crc = 0");
  const auto transfers_within = [this](int tenths, bool reads) {
    std::string all;
    for (int i = 0; i < tenths; ++i) {
      if (reads) has("first");
      acknowledge(1);
      acknowledge(3);
      world.run_for(milliseconds(80));
      for (const raft::Message& message : take(Type::kTimeoutNow)) {
        if (!all.ends_with(std::to_string(message.to))) all += std::to_string(message.to);
      }
    }
    return all;
  };
  has("first");
  EXPECT_EQ(transfers_within(15, false), "1");
  EXPECT_EQ(transfers_within(15, false), "");
  EXPECT_EQ(transfers_within(60, true), "131");
}

TEST_F(ScriptedPeers, AHealthyMemberLogsNoWarningAndReportsNoFullDisk) {
  static int warnings;
  warnings = 0;
  set_log_sink([](Level level, std::string_view) {
    warnings += level == Level::kWarn || level == Level::kError;
  });
  install();
  append("");
  append(creation("first"));
  append(Refusal{{1, 1}, fail(Code::kConflict, "refused")}.encode());
  world.run_for(milliseconds(500));
  EXPECT_TRUE(take(Type::kPropose).empty());
  EXPECT_EQ(warnings, 0);
  append("\x7f of a later release");
  append(Mutation{Operation::kPut, 0, key_of_map("a"), "no object"}.encode());
  EXPECT_EQ(warnings, 2);
}

TEST_F(ScriptedPeers, AFollowerKeepsItsTimeLimitsAndWakesOnlyForPunctualHeartbeats) {
  install();
  Outcome outcome;
  Proposal proposal{Operation::kDelete, &api::kConfigMap, "d", "first", "", 2};
  proposal.deadline = world.now() + seconds(1);
  outcome.handle = store->propose(proposal, outcome.callback());
  settle();
  const uint64_t turns = world.turns();
  const uint64_t syncs = own_disk.platter().syncs();
  for (int i = 0; i < 30; ++i) {
    deliver({.type = Type::kHeartbeat});
    world.run_for(options.timing.heartbeat());
  }
  EXPECT_EQ(outcome.count, 1);
  EXPECT_LT(world.turns() - turns, 40u);
  EXPECT_EQ(own_disk.platter().syncs(), syncs);
}

TEST_F(ScriptedPeers, ListenersHearOfEachChangeOfStandingOnce) {
  lead();
  const Handle handle =
      store->membership().subscribe_to_standing({this, &ScriptedPeers::on_standing});
  for (const uint64_t cluster : {98, 98, 100}) {
    events->on_superseded(cluster);
    settle();
    store->vouch("n");
    settle();
  }
  EXPECT_EQ(changes, 2);
}

TEST_F(ScriptedPeers, ADamagedDatabaseIsRebuiltOnlyIfTheOthersCannotReplaceTheMember) {
  install();
  ASSERT_TRUE(store->close() && request_repair("/member", "finding", own_disk));
  EXPECT_EQ(error_code(open()), Code::kCorrupt);
  options.transport = nullptr;
  EXPECT_TRUE(open() && store->figures().rebuilt);
  options.transport = this;
  ASSERT_TRUE(open());
  change_members({1, 1, MemberVerb::kRemove, {3, {}, {}, {}}});
  ASSERT_TRUE(store->close() && request_repair("/member", "finding", own_disk));
  EXPECT_TRUE(open() && store->figures().rebuilt);
}

TEST_F(ScriptedPeers, ALeaderWithoutAnswersAppendsABoundedAmountAndTheRestLater) {
  options = {.directory = "/large",
             .segment_bytes = 2 << 20,
             .segments = 1,
             .transport = this,
             .joining = options.joining};
  ASSERT_TRUE(open());
  lead();
  for (const char* name : {"a", "b", "c", "d"})
    propose(name, std::string(300'000, 'x'));
  settle();
  EXPECT_EQ(standing().members.at(1).match, store->version() + 3);
  acknowledge();
  acknowledge();
  settle();
  EXPECT_TRUE(outcomes.back().ok());
}

}  // namespace
}  // namespace coracle::store
