// SPDX-License-Identifier: GPL-2.0-or-later
// A database and its state machine, without Raft: the test decides what is applied and flushed.
#pragma once

#include <gtest/gtest.h>
#include <sqlite3.h>

#include "base/log.h"
#include "store/disk/flusher.h"
#include "store/state_machine.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {

// `metadata` begins with a comma. So does `rest`, which follows it.
inline std::string object_text(const api::Kind& kind,
                               std::string_view name,
                               std::string_view metadata = "",
                               std::string_view rest = "") {
  return join({R"({"kind":")", kind.name, R"(","apiVersion":")", api::group_version(kind),
               R"(","metadata":{"name":")", name, R"(","namespace":"d")", metadata, "}", rest,
               "}"});
}

inline std::string key_of_map(std::string_view name) {
  return api::storage_key(api::kConfigMap, "d", name);
}

template <class T>
std::optional<Code> error_code(const Result<T>& result) {
  return result ? std::nullopt : std::optional(result.error().code);
}

// Changes a database behind the back of the store.
inline void run_sql(port::Disk& disk, const std::string& path, const std::string& sql) {
  sqlite3* handle = nullptr;
  sqlite3_open_v2(path.c_str(), &handle, SQLITE_OPEN_READWRITE, disk.sqlite_vfs());
  const SqliteDatabase database(handle);
  EXPECT_EQ(sqlite3_exec(handle, sql.c_str(), nullptr, nullptr, nullptr), SQLITE_OK) << sql;
}

struct StoredState : ::testing::Test, DamageListener {
  static constexpr const char* kDirectory = "/store";
  static constexpr const char* kDatabase = "/store/state.db";
  static constexpr const char* kOwned =
      R"(,"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"p","uid":"U"}])";

  StoredState() {
    set_log_sink([](Level, std::string_view) {});
    EXPECT_TRUE(disk.make_directories(kDirectory, 0700));
    writer = Writer::open(kDatabase, disk.sqlite_vfs()).value();
    reader = Reader::open(kDatabase, disk.sqlite_vfs()).value();
    state.emplace(machine.clock(), *reader, vault, *this);
    EXPECT_TRUE(state->start(1));
  }
  void on_database_damaged(const Error&) override { ++findings; }

  Result<api::Change> apply(const std::string& key, const std::string& text, uint64_t expected) {
    const Operation operation = text.empty() ? Operation::kDelete : Operation::kPut;
    return state->apply({operation, expected, key, text}, state->applied() + 1, {});
  }
  // An empty text deletes the object. Returns the version.
  uint64_t write(const std::string& key, const std::string& text) {
    const Result<api::Change> change = apply(key, text, state->look_up(key).value());
    EXPECT_TRUE(change) << key;
    return state->applied();
  }
  uint64_t put(const std::string& name, const std::string& value = "v") {
    return write(key_of_map(name), config_map("d", name, value));
  }
  uint64_t remove(const std::string& name) { return write(key_of_map(name), ""); }

  Applied applied() const {
    return {{1, state->applied()}, {}, {}, state->key_digest().witness(state->applied())};
  }
  FlushOutcome flush_rows(Durability durability = Durability::kCheckpoint) {
    FlushOutcome outcome = flush(*writer, &state->memtable().age(), applied(), durability);
    state->memtable().drop_old();
    return outcome;
  }
  // Afterwards the state machine knows only what the database has.
  void restart() {
    EXPECT_TRUE(flush_rows().result);
    EXPECT_TRUE(state->start(state->applied()));
  }
  void sql(const std::string& statements) { run_sql(disk, kDatabase, statements); }
  void damage_row(const std::string& key) {
    sql(join({"UPDATE object SET crc = crc + 1 WHERE key = '", key, "'"}));
  }
  // "a=1 b=2", or the message of an error.
  std::string listing(uint64_t at = 0) {
    auto rows = state->rows(prefix, "", at);
    return rows ? Bench::drain(**rows) : rows.error().message;
  }

  port_sim::World world{1};
  port_sim::Machine& machine = world.machine();
  port_sim::SimDisk& disk = machine.disk();
  Vault vault{{"/store/keys", "secret"}, disk, machine.random()};
  std::unique_ptr<Writer> writer;
  std::unique_ptr<Reader> reader;
  std::optional<StateMachine> state;
  int findings = 0;
  const std::string prefix = key_of_map("");
};

}  // namespace coracle::store
