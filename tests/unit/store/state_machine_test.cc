// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/state_machine.h"

#include "api/credential_records.h"
#include "api/relations.h"
#include "store/disk/pack.h"
#include "store/replaceable.h"
#include "store/write_effect.h"
#include "tests/unit/store/stored_state.h"

namespace coracle::store {
namespace {

// The names that a read visits, with "?" before what it cannot read.
struct Visited final : api::Visitor, api::KeyVisitor {
  bool visit(const api::ObjectRef& object) override { return add(object->name()); }
  bool visit(const api::Key& key) override { return add(key.name); }
  void on_unreadable(std::string_view key) override {
    text += join({"?", key.substr(key.rfind('/') + 1), " "});
  }
  bool add(std::string_view name) {
    text += join({name, " "});
    return --wanted != 0;
  }
  int wanted = -1;
  std::string text = {};
};

struct StateMachineTest : StoredState {
  std::string names(int wanted = -1, std::string_view ns = "d") {
    Visited visited;
    visited.wanted = wanted;
    state->list(api::kConfigMap, ns, visited);
    return visited.text;
  }
  std::string related(api::Related group, int wanted = -1) {
    Visited visited;
    visited.wanted = wanted;
    state->list_related_keys(group, nullptr, visited);
    return visited.text;
  }
  Result<api::ObjectRef> find(const std::string& name) {
    return state->find(api::kConfigMap, "d", name);
  }
  void put_owned(const std::string& name, const std::string& rest = "") {
    write(key_of_map(name), object_text(api::kConfigMap, name, kOwned, rest));
  }
  void on_change(const api::Change& change) {
    const bool is_deleted = change.type == api::ChangeType::kDeleted;
    heard += join({is_deleted ? "-" : change.before ? "~" : "+", change.after->name(), " "});
    delivered.push_back(state->delivered());
  }
  Handle subscribe() { return state->subscribe({this, &StateMachineTest::on_change}); }

  const api::Related owned = api::related(api::Relation::kOwner, {"U"});
  std::string heard;
  std::vector<uint64_t> delivered;
};

TEST_F(StateMachineTest, AnEntryWhoseExpectationFailsChangesNothing) {
  const uint64_t version = put("a", "1");
  const std::string text = config_map("d", "a", "2");
  EXPECT_EQ(error_code(apply(key_of_map("a"), text, 0)), Code::kAlreadyExists);
  EXPECT_EQ(error_code(apply(key_of_map("a"), text, version + 1)), Code::kConflict);
  EXPECT_EQ(error_code(apply("/no/such/kind", text, 0)), Code::kInternal);
  EXPECT_EQ(listing(), "a=1");
  EXPECT_EQ(error_code(state->rows(prefix, "", state->applied() + 1)), Code::kTimeout);
  EXPECT_EQ(state->position_after(99, "").error().retry_after_s, 1u);
}

TEST_F(StateMachineTest, TheObjectOfTheProposerIsUsedOnlyIfItHasTheVersionOfTheEntry) {
  const std::string text = config_map("d", "a", "1");
  const api::ObjectRef made = api::make_object(api::kConfigMap, text, 2).value();
  EXPECT_EQ(&*state->apply({Operation::kPut, 0, key_of_map("a"), text}, 2, made)->after, &*made);
  EXPECT_EQ(state->apply({Operation::kPut, 2, key_of_map("a"), text}, 3, made)->after->version(),
            3u);
}

TEST_F(StateMachineTest, ARowKeepsItsCreationAndTheNumberOfItsWrites) {
  const uint64_t created = put("a");
  put_owned("a");
  for (const uint64_t revisions : {3u, 4u}) {
    restart();
    const ViewRow row = state->view().chunk("/", "0")->rows.at(0);
    EXPECT_EQ(std::tuple(row.create_rev, row.revisions, row.flags),
              std::tuple(created, revisions - 1, 1u));
    put_owned("a");
    const Stored stored = state->view().find(key_of_map("a")).value().value();
    EXPECT_EQ(std::tuple(stored.create_rev, stored.revisions), std::tuple(created, revisions));
  }
}

TEST_F(StateMachineTest, AFeedHearsOnlyWhatIsAppliedAfterItsSubscription) {
  const uint64_t first = put("a");
  const Handle handle = subscribe();
  put("b");
  put("c");
  EXPECT_EQ(state->delivered(), first - 1);
  state->deliver_changes();
  EXPECT_EQ(heard, "+b +c ");
  EXPECT_EQ(delivered, (std::vector{first, first + 1}));
  EXPECT_EQ(state->delivered(), first + 2);
}

TEST_F(StateMachineTest, AStartForgetsAllThatWasKnownOfTheStateBefore) {
  put_owned("damaged");
  put("back");
  restart();
  damage_row(key_of_map("damaged"));
  ASSERT_TRUE(state->start(state->applied()));
  const Position position = state->position_after(state->applied(), "").value();
  remove("back");
  put_owned("new");
  EXPECT_FALSE(find("back").value() || state->look_up(key_of_map("back")).value());
  sql("DELETE FROM object WHERE id = 2");
  ASSERT_TRUE(state->start(50));
  EXPECT_EQ(related(owned) + state->unreadable_key(), "");
  EXPECT_TRUE(find("back").value() && state->look_up(key_of_map("back")).value());
  EXPECT_FALSE(state->has_fresh());
  api::Change change;
  Position old = position;
  EXPECT_EQ(state->read(old, change), RingRead::kLost);
}

TEST_F(StateMachineTest, ShortListsAndPolledObjectsAreRememberedButLongListsAreNot) {
  for (const char* name : {"a", "b", "c"})
    put(name);
  restart();
  EXPECT_EQ(names(2), "a b ");
  EXPECT_EQ(names(), "a b c ");
  EXPECT_EQ(names(-1, "other"), "");
  const api::ObjectRef once = find("b").value();
  EXPECT_NE(&*find("b").value(), &*once);
  EXPECT_FALSE(find("absent").value());
  for (int i = 0; i < 3; ++i)
    EXPECT_TRUE(find("a"));
  EXPECT_FALSE(reader->reopen("/absent/state.db"));
  const uint64_t reads = state->objects_read();
  EXPECT_EQ(names() + names(1), "a b c a ");
  EXPECT_TRUE(find("a") && find("absent") && state->look_up(key_of_map("absent")));
  EXPECT_EQ(state->objects_read(), reads + 6);
  ASSERT_TRUE(reader->reopen(kDatabase));
  for (int i = 0; i < 9; ++i)
    put(std::to_string(i));
  EXPECT_EQ(names(), names(12));
  EXPECT_EQ(state->objects_read(), reads + 30);
  Visited rest;
  state->list_after(api::kConfigMap, key_of_map("a"), rest);
  EXPECT_EQ(rest.text, "b c ");
  EXPECT_FALSE(reader->reopen("/absent/state.db"));
  EXPECT_EQ(names(), "? ");
}

TEST_F(StateMachineTest, EveryKindOfReadReportsADamagedRowOnce) {
  put("a");
  put("b");
  restart();
  const std::string key = key_of_map("a");
  damage_row(key);
  const std::vector<std::string> only_a{key};
  EXPECT_EQ(names() + names(), "?a b ?a b ");
  EXPECT_EQ(state->take_damaged(), only_a);
  EXPECT_FALSE(find("a"));
  EXPECT_EQ(state->take_damaged(), only_a);
  EXPECT_FALSE(state->look_up(key));
  EXPECT_EQ(state->take_damaged(), only_a);
  state->scrub(5);
  EXPECT_EQ(state->take_damaged(), only_a);
  EXPECT_EQ(std::tuple(state->damaged_rows(), state->unreadable_key(), findings),
            std::tuple(5u, key, 0));
  sql("UPDATE object SET crc = crc - 1 WHERE id = 1");
  EXPECT_TRUE(find("a"));
  EXPECT_EQ(state->unreadable_key(), "");
}

TEST_F(StateMachineTest, AWriteOverADamagedRowHealsItAndEndsTheHistory) {
  put_owned("a");
  put_owned("b");
  put("c");
  restart();
  sql("UPDATE object SET crc = 0");
  ASSERT_TRUE(state->start(state->applied()));
  EXPECT_EQ(related(owned), "?a ?b ");
  EXPECT_EQ(related(api::related(api::Relation::kAnyQuota)), "");
  const api::Change change = apply(key_of_map("a"), config_map("d", "a", "1"), 2).value();
  EXPECT_TRUE(change.type == api::ChangeType::kModified && change.before);
  EXPECT_EQ(apply(key_of_map("b"), "", 3)->after->name(), "b");
  EXPECT_EQ(related(owned) + state->unreadable_key(), "");
  EXPECT_EQ(state->key_digest().count, 2u);
  EXPECT_FALSE(state->position_after(change.version, ""));
}

TEST_F(StateMachineTest, TheCheckGoesThroughTheRowsChunkByChunkAndRemembersFewOfThem) {
  for (int i = 100; i < 400; ++i)
    put_owned(std::to_string(i));
  restart();
  sql("UPDATE object SET crc = 0");
  state->scrub(2);
  EXPECT_EQ(state->damaged_rows(), 2 * kChunkRowsMax);
  state->scrub(2);
  EXPECT_EQ(state->damaged_rows(), 300u);
  EXPECT_EQ(state->take_damaged().size(), 64u);
  ASSERT_TRUE(state->start(state->applied()));
  EXPECT_EQ(std::ranges::count(related(owned), '?'), 65);
  EXPECT_EQ(related(api::related(api::Relation::kAnyQuota)), "? ");
}

TEST_F(StateMachineTest, ALargeStateIsIndexedInSlicesOrWhenItIsAsked) {
  const std::string data = R"(,"data":{"v":")" + std::string(300'000, 'x') + "\"}";
  for (char name = 'a'; name < 'u'; ++name)
    put_owned({name}, data);
  restart();
  EXPECT_FALSE(state->is_indexed());
  put_owned("z");
  EXPECT_EQ(related(owned), "a b c d e f g h i j k l m n o p q r s t z ");
  ASSERT_TRUE(state->start(state->applied()));
  EXPECT_FALSE(reader->reopen("/absent/state.db"));
  EXPECT_EQ(related(owned, 1), "? a ");
}

TEST_F(StateMachineTest, TheIndexFollowsSelectorsAndLongNamesAndFreesTheirMemory) {
  const std::string name(300, 'n');
  put_owned(name);
  put_owned("b");
  EXPECT_EQ(related(owned), name + " b ");
  EXPECT_GT(state->relations().bytes(), name.size());
  const std::string key = api::storage_key(api::kReplicaSet, "d", "r");
  const std::string selector = R"(,"spec":{"selector":{"matchLabels":{"a":"b"}}})";
  write(key, object_text(api::kReplicaSet, "r", "", selector));
  const std::vector<api::Related> groups =
      api::relations_of(*state->find(api::kReplicaSet, "d", "r").value());
  write(key, object_text(api::kReplicaSet, "r", kOwned, selector));
  for (const api::Related group : groups)
    EXPECT_EQ(related(group), "r ");
  remove(name);
  remove("b");
  EXPECT_EQ(state->relations().largest_kind(), &api::kReplicaSet);
  write(key, "");
  EXPECT_LT(state->relations().bytes(), name.size());
  put_owned("b");
  EXPECT_EQ(state->relations().largest_kind(), &api::kConfigMap);
}

TEST_F(StateMachineTest, AComparisonTellsEachDifferenceOnce) {
  for (const char* name : {"changed", "gone", "replaced", "rotten", "same", "zero"})
    put(name);
  restart();
  put("last");
  ASSERT_TRUE(writer->copy_to("/store/old.db"));
  const auto compare = [this](Memtable old, const char* path) {
    state->begin_comparison(Reader::open(path, disk.sqlite_vfs()).value(), std::move(old));
    while (state->comparing())
      state->continue_comparison();
    return std::exchange(heard, {});
  };
  const Memtable old = state->memtable().copy();
  put("added");
  write(key_of_map("changed"), pack(config_map("d", "changed", std::string(500, 'y'))));
  put("rotten", "2");
  write(key_of_map("replaced"), object_text(api::kConfigMap, "replaced", R"(,"uid":"other")"));
  for (const char* name : {"gone", "last", "zero"})
    remove(name);
  restart();
  damage_row(key_of_map("rotten"));
  state->begin_comparison(nullptr, {});
  EXPECT_FALSE(state->comparing()) << "nobody would hear of it";
  const Handle handle = subscribe();
  state->skip(99);
  EXPECT_EQ(compare(old.copy(), "/store/old.db"),
            "+added ~changed -gone -last -replaced +replaced -zero ");
  auto closed = Reader::open("/store/old.db", disk.sqlite_vfs()).value();
  EXPECT_FALSE(closed->reopen("/absent/state.db"));
  state->begin_comparison(std::move(closed), {});
  state->continue_comparison();
  EXPECT_EQ(heard, "+added +changed +replaced +same ");
}

TEST_F(StateMachineTest, ChunksAreBoundedAndTogetherHoldEveryRowOnce) {
  for (int i = 100; i < 400; ++i) {
    put(std::to_string(i));
    if (i == 249) restart();
  }
  std::vector<size_t> sizes;
  for (Chunk chunk{{}, "/"}; !chunk.last; sizes.push_back(chunk.rows.size()))
    chunk = state->view().chunk(chunk.reached, "0").value();
  EXPECT_EQ(sizes, (std::vector<size_t>{128, 128, 44}));
  EXPECT_FALSE(find("0").value() || find("300x").value() || find("9").value());
  EXPECT_EQ(state->count(prefix, key_of_map("199")).value(), 200u);
  restart();
  EXPECT_EQ(state->count(prefix, "").value(), 300u);
  EXPECT_EQ(findings, 0);
}

TEST_F(StateMachineTest, PackedTextIsStoredAsItCameAndUnpackedByEveryRead) {
  const std::string value(500, 'y');
  const std::string packed = pack(config_map("d", "a", value));
  write(key_of_map("a"), packed);
  const View as_stored(state->memtable(), *reader, nullptr);
  EXPECT_EQ(as_stored.chunk("/", "0")->rows.at(0).text, packed);
  restart();
  EXPECT_EQ(as_stored.chunk("/", "0")->rows.at(0).text, packed);
  EXPECT_EQ(state->view().chunk("/", "0", View::Packed::kKeep)->rows.at(0).text, packed);
  EXPECT_EQ(names() + listing(), "a a=" + value);
  EXPECT_FALSE(as_stored.find(key_of_map("absent")).value());
  ASSERT_TRUE(writer->put({key_of_map("a"), "no object"}));
  EXPECT_EQ(error_code(find("a")), Code::kCorrupt);
}

TEST_F(StateMachineTest, ARowThatVanishesIsDamageToTheDatabaseForEveryRead) {
  put("a");
  restart();
  sql("DELETE FROM object");
  EXPECT_EQ(error_code(find("a")), Code::kUnavailable);
  EXPECT_EQ(names(), "? ");
  state->scrub(1);
  EXPECT_EQ(std::tuple(findings, state->damaged_rows()), std::tuple(3, 3u));
}

TEST_F(StateMachineTest, AListExpiresWithItsHistoryOrWhenItHoldsTooManyOldObjects) {
  put("a", std::string(700'000, 'x'));
  const auto rows = state->rows(prefix, "", 0).value();
  const uint64_t version = state->applied();
  put("b");
  remove("b");
  write(api::storage_key(api::kConfigMap, "e", "c"), config_map("e", "c", "1"));
  put("a", "2");
  EXPECT_EQ(listing(version).size(), 700'002u);
  restart();
  Rows::Row row;
  EXPECT_EQ(error_code(rows->next(row)), Code::kExpired);
  const auto fresh = state->rows(prefix, "", 0).value();
  ASSERT_TRUE(fresh->next(row));
  EXPECT_EQ(std::tuple(row.key, row.version), std::tuple(key_of_map("a"), state->applied()));
}

TEST_F(StateMachineTest, StepsOfADeletionAndSmallUpdatesAreToldFromGrowth) {
  const auto effect = [this](const api::Kind& kind, std::string_view metadata, size_t bytes = 0) {
    const std::string key = api::storage_key(kind, "d", "a");
    const uint64_t version = write(key, object_text(kind, "a"));
    const std::string text =
        object_text(kind, "a", metadata, R"(,"x":")" + std::string(bytes, 'x') + "\"");
    return effect_of({Operation::kPut, version, key, text}, *state);
  };
  constexpr const char* kUninstalling = R"(,"labels":{"owner":"helm","status":"uninstalling"})";
  EXPECT_EQ(effect(api::kSecret, kUninstalling), WriteEffect::kDeletion);
  EXPECT_EQ(effect(api::kSecret, kUninstalling, 5000), WriteEffect::kGrowth);
  EXPECT_EQ(effect(api::kService, kUninstalling), WriteEffect::kSmallUpdate);
  EXPECT_EQ(effect(api::kConfigMap, R"(,"labels":{"owner":"helm","status":"deployed"})"),
            WriteEffect::kSmallUpdate);
  EXPECT_EQ(effect_of({Operation::kPut, 5, key_of_map("absent"), "{}"}, *state),
            WriteEffect::kGrowth);
  EXPECT_EQ(effect_of({Operation::kPut, 0, key_of_map("a"), "{}"}, *state), WriteEffect::kGrowth);
  const std::string settings =
      api::storage_key(api::kConfigMap, api::kRecordNamespace, api::settings_record_name());
  EXPECT_EQ(effect_of({Operation::kPut, 0, settings, "{}"}, *state), WriteEffect::kSmallUpdate);
}

TEST_F(StateMachineTest, OnlyTheOwnerOfAClaimByKindAndNameIsIrreplaceable) {
  write(api::storage_key(api::kPersistentVolumeClaim, "d", "c"),
        object_text(api::kPersistentVolumeClaim, "c", kOwned));
  EXPECT_FALSE(check_replaceable(*state, api::storage_key(api::kPod, "d", "p")));
  EXPECT_TRUE(check_replaceable(*state, api::storage_key(api::kPod, "d", "other")));
  EXPECT_TRUE(check_replaceable(*state, key_of_map("p")));
}

TEST_F(StateMachineTest, AChunkOfLargeRowsEndsAtItsLimitOfBytes) {
  vault.add(vault.new_key());
  for (const char* name : {"a", "b", "c"}) {
    const std::string key = api::storage_key(api::kSecret, "d", name);
    write(key, vault.seal(key, object_text(api::kSecret, name, "",
                                           R"(,"x":")" + std::string(40'000, 'x') + "\"")));
  }
  const View as_stored(state->memtable(), *reader, nullptr);
  EXPECT_EQ(as_stored.chunk("/", "0")->rows.size(), 2u);
  restart();
  EXPECT_EQ(as_stored.chunk("/", "0")->rows.size(), 2u);
}

TEST_F(StateMachineTest, TheDeliveredVersionFollowsEmptyEntriesButNotAComparison) {
  const Handle handle = subscribe();
  put("a");
  state->deliver_changes();
  EXPECT_TRUE(flush_rows().result);
  state->skip(10);
  EXPECT_EQ(state->delivered(), 10u);
  ASSERT_TRUE(state->start(20));
  state->begin_comparison(Reader::open(kDatabase, disk.sqlite_vfs()).value(), {});
  EXPECT_EQ(state->delivered(), 10u);
}

TEST_F(StateMachineTest, RotInTheFileIsFoundByTheCheckAndByAStart) {
  put_owned("a", R"(,"x":"rotten")");
  const uint64_t reads = state->objects_read();
  restart();
  EXPECT_EQ(state->objects_read(), reads + 2) << "its key and its row";
  disk.flip_bits(kDatabase, disk.read_file(kDatabase, 1 << 20)->find("rotten"), 1);
  state->scrub(1);
  EXPECT_EQ(state->unreadable_key(), key_of_map("a"));
  ASSERT_TRUE(state->start(state->applied()));
  EXPECT_EQ(state->unreadable_key(), key_of_map("a"));
}

}  // namespace
}  // namespace coracle::store
