// SPDX-License-Identifier: GPL-2.0-or-later
// An informer on a real store that others write to all the while: what it tells adds up to the
// state.
#include "api/informer.h"

#include <map>

#include <gtest/gtest.h>

#include "base/log.h"
#include "tests/unit/store/bench.h"

namespace coracle::store {
namespace {

constexpr uint64_t kKeys = 300;

// Knows what it was told, and objects to what does not follow from that.
class Listener final : public api::Informed {
 public:
  void on_found(const api::ObjectRef& object) override {
    EXPECT_FALSE(synced_);
    EXPECT_TRUE(known.emplace(object->key(), object->version()).second) << "found twice";
    found++;
  }
  void on_synced() override { EXPECT_FALSE(std::exchange(synced_, true)); }
  void on_change(const api::Change& change) override {
    const std::string key = change.after->key();
    changed_early += synced_ ? 0 : 1;
    if (change.type == api::ChangeType::kAdded) {
      EXPECT_TRUE(known.emplace(key, change.version).second) << "added, but known";
      return;
    }
    const auto at = known.find(key);
    ASSERT_NE(at, known.end()) << "changed, but unknown";
    EXPECT_EQ(at->second, change.before->version()) << "a change is missing";
    if (change.type == api::ChangeType::kDeleted)
      known.erase(at);
    else
      at->second = change.version;
  }
  std::map<std::string, uint64_t> known;
  size_t found = 0;
  size_t changed_early = 0;

 private:
  bool synced_ = false;
};

// Turns of the informer alone: they end when the test says so, which may be between what the store
// does with a change and what it tells of it.
class SlowClock final : public port::Clock {
 public:
  explicit SlowClock(port::Clock& clock) : clock_(clock) {}
  Mono now() const override { return clock_.now(); }
  Wall wall() const override { return clock_.wall(); }
  std::unique_ptr<port::Timer> timer(port::Alarm& alarm) override { return clock_.timer(alarm); }
  void at_turn_end(port::TurnEnd& what) override { due_.add(what); }
  void end_turn() { due_.run(); }

 private:
  port::Clock& clock_;
  port::TurnEnds due_;
};

// A write whose outcome ends a turn, too.
struct Write final {
  explicit Write(SlowClock* c) : clock(c) {}
  void on_outcome(Result<api::Change>) {
    if (clock != nullptr) clock->end_turn();
  }
  SlowClock* clock;
  Callback<Result<api::Change>> callback() { return {this, &Write::on_outcome}; }
  Handle handle;
};

class InformerTest : public ::testing::TestWithParam<uint64_t> {
 protected:
  void write_one() {
    const std::string name = "k" + std::to_string(dice().below(kKeys));
    const api::ObjectRef stored = bench.store->get(api::kConfigMap, "d", name);
    const uint64_t expected = stored ? stored->version() : 0;
    written.push_back(std::make_unique<Write>(dice().chance(5) ? &clock : nullptr));
    const bool deletes = stored && dice().chance(40);
    written.back()->handle += bench.store->propose(
        {deletes ? Operation::kDelete : Operation::kPut, &api::kConfigMap, "d", name,
         deletes ? "" : config_map("d", name, std::string(3000, 'x')), expected},
        written.back()->callback());
  }
  port_sim::Dice& dice() { return bench.world.dice(); }

  std::vector<std::unique_ptr<Write>> written;
  Bench bench{GetParam()};
  SlowClock clock{bench.machine.clock()};
};

TEST_P(InformerTest, TellsAllThatIsThereAndEveryChangeOnce) {
  set_log_sink([](Level, std::string_view) {});
  ASSERT_TRUE(bench.open());
  for (uint64_t i = 0; i < kKeys; i += 2)
    bench.put("k" + std::to_string(i), std::string(3000, 'x'));
  if (dice().chance(50)) bench.world.run_for(minutes(2));  // to the database

  Listener listener;
  {
    struct Client final : api::Client {
      explicit Client(Store& s) : store(s) {}
      const api::State& state() const override { return store; }
      Handle subscribe(api::ChangeCallback on_change) override {
        return store.subscribe(std::move(on_change));
      }
      Handle submit(api::Call, api::AnswerCallback) override { return {}; }
      Store& store;
    } client(*bench.store);
    api::Informer informer(client, clock, listener);
    informer.start({&api::kSecret, &api::kConfigMap, &api::kPod});
    for (int i = 0; i < 4000 && !(informer.synced() && i > 400); ++i) {
      write_one();
      bench.world.run_for(Duration{static_cast<int64_t>(dice().below(300'000))});
      if (dice().chance(5)) clock.end_turn();
    }
    EXPECT_TRUE(informer.synced());
    bench.world.run_for(seconds(1));
  }
  std::map<std::string, uint64_t> should;
  api::for_each(*bench.store, api::kConfigMap, {}, [&](const api::ObjectRef& object) {
    should.emplace(object->key(), object->version());
  });
  EXPECT_EQ(listener.known, should);
  EXPECT_GT(listener.found, 50u);
  EXPECT_GT(listener.changed_early, 0u);
}

INSTANTIATE_TEST_SUITE_P(Seeds, InformerTest, ::testing::Range<uint64_t>(1, 13));

}  // namespace
}  // namespace coracle::store
