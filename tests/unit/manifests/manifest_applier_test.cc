// SPDX-License-Identifier: GPL-2.0-or-later
// The passes of one server over its manifests. The test plays the API and a second server.
#include "manifests/controller/manifest_applier.h"

#include <gtest/gtest.h>

#include "base/search.h"
#include "port/sim/world.h"
#include "tests/unit/apiserver/memory_store.h"

namespace coracle::cluster {
namespace {

class ManifestApplierTest : public testing::Test, api::ApplyingClient, port::FileWatcher {
 protected:
  struct Sent {
    std::string what;  // "record", "event", "apply NAME", "try NAME" or "delete NAME"
    api::Call call;
    api::AnswerCallback done;
  };
  struct CountedWatch final : port::FileWatch {
    std::shared_ptr<int> count;
  };

  ManifestApplierTest() {
    config.data_dir = "/data";
    EXPECT_TRUE(disk.make_directories("/data/manifests"));
    start();
  }
  void start() {
    applier.emplace(
        ManifestApplier::Context{objects, *this, machine.clock(), disk, machine.queues(), *this},
        config, "a");
  }
  static std::string yaml(std::string_view name, const api::Kind& kind = api::kSecret) {
    return join({"---\n{apiVersion: ", api::group_version(kind), ", kind: ", kind.name,
                 ", metadata: {name: ", name, "}}\n"});
  }
  // An empty text removes the file.
  void save(const std::string& text, const std::string& file = "f.yaml") {
    const std::string path = "/data/manifests/" + file;
    EXPECT_TRUE(text.empty() ? disk.remove(path) : disk.write_file(path, text, 0600));
    listener->on_files_changed();
  }
  void install(const std::string& text, const std::string& file = "f.yaml") {
    save(text, file);
    run(minutes(2));
  }
  bool has_request() {
    std::erase_if(sent, [](const Sent& each) { return !each.done.is_pending(); });
    return !sent.empty();
  }
  // Answers requests, and lists them. It returns early and without an answer at `pause`.
  std::string run(Duration time = seconds(1), std::string_view pause = {}) {
    std::string list;
    const Mono end = world.now() + time;
    while (world.run_until([&] { return has_request(); }, end - world.now()) &&
           sent.front().what != pause) {
      Sent next = std::move(sent.front());
      sent.pop_front();
      if (next.what != "event") list += join({list.empty() ? "" : ", ", next.what});
      next.done.complete(execute(next.what, next.call));
    }
    return list;
  }
  void pause_at(std::string_view what) {
    run(minutes(2), what);
    ASSERT_EQ(sent.size(), 1u);
  }
  bool is_idle() {
    const uint64_t turns = world.turns();
    return run(minutes(20)).empty() && world.turns() == turns;
  }
  ManifestRecord record() { return read_manifest_record(objects, "f.yaml"); }
  void overwrite(const ManifestRecord& changed) {
    EXPECT_TRUE(execute("", write_manifest_record(changed)));
  }
  void other_server_applies_its_version() {
    ManifestRecord changed = record();
    changed.digest = changed.servers["b/2/7"] = "other";
    changed.apply_again();
    changed.is_applied = true;
    changed.objects.clear();
    overwrite(changed);
  }
  void other_server_asks_to_apply_again() {
    ManifestRecord changed = record();
    changed.apply_again();
    overwrite(changed);
  }

  Result<api::ObjectRef> execute(const std::string& what, const api::Call& call) {
    if (refusals.contains(what)) return refusals[what];
    const api::ObjectRef stored = objects.get(*call.key.kind, call.key.ns, call.key.name);
    if (what.starts_with("try")) return stored;
    if (call.verb != api::CallVerb::kCreate && !stored) return fail(Code::kNotFound, "absent");
    if (what == "record" && stored && call.verb == api::CallVerb::kCreate)
      return fail(Code::kAlreadyExists, "exists");
    if (stored && call.expected_version != 0 && call.expected_version != stored->version())
      return fail(Code::kConflict, "modified");
    if (call.verb == api::CallVerb::kDelete) {
      objects.erase(call.key);
      return stored;
    }
    if (stored && call.key.kind == &api::kJob)
      return Error{Code::kInvalid, "immutable", {{"", "", "spec.template"}}};
    json::Tree tree;
    const json::Node body = *tree.parse(call.body);
    EXPECT_EQ(body["apiVersion"].string(), api::group_version(*call.key.kind));
    EXPECT_EQ(body["kind"].string(), call.key.kind->name);
    EXPECT_EQ(body["metadata"]["name"].string(), call.key.name);
    if (what == "event")
      events += join({body["reason"].string(), ": ", body["message"].string(), "\n"});
    return objects.put(call.key, body);
  }
  const api::State& state() const override { return objects; }
  Handle subscribe(api::ChangeCallback) override { return {}; }
  Handle submit(api::Call call, api::AnswerCallback done) override {
    const api::Kind* kind = call.key.kind;
    sent.push_back({kind == &api::kEvent       ? "event"
                    : kind == &api::kConfigMap ? "record"
                                               : "delete " + call.key.name,
                    call, std::move(done)});
    return sent.back().done.handle();
  }
  Handle apply(api::Call call, std::string, api::AnswerCallback done) override {
    sent.push_back({"apply " + call.key.name, call, std::move(done)});
    return sent.back().done.handle();
  }
  Handle try_replacement(api::Call call, api::AnswerCallback done) override {
    sent.push_back({"try " + call.key.name, call, std::move(done)});
    return sent.back().done.handle();
  }
  std::unique_ptr<port::FileWatch> watch(const std::string&,
                                         port::FileEvents& added,
                                         port::WatchScope) override {
    listener = &added;
    auto made = std::make_unique<CountedWatch>();
    made->count = watches;
    return made;
  }

  static constexpr Duration kOnePass = milliseconds(50);
  port_sim::World world{1};
  port_sim::Machine& machine = world.machine();
  port::Disk& disk = machine.disk();
  store::MemoryStore objects;
  Config config;
  std::deque<Sent> sent;
  std::map<std::string, Error> refusals;
  std::string events;
  std::shared_ptr<int> watches = std::make_shared<int>();
  port::FileEvents* listener = nullptr;
  std::optional<ManifestApplier> applier;
};

TEST_F(ManifestApplierTest, WithoutManifestsItAsksNoQuorumAndSleeps) {
  objects.put(api::kConfigMap, "kube-system/coracle-manifest-copy", "data: {file: f.yaml}");
  EXPECT_EQ(run(), "");
  EXPECT_EQ(objects.confirmations, 0);
  EXPECT_EQ(watches.use_count(), 2);
  objects.listeners.notify();
  objects.put(api::kNamespace, "ns");
  EXPECT_TRUE(is_idle());
}

TEST_F(ManifestApplierTest, RecordsObjectsBeforeItAppliesThemInOrderAndOnlyOnce) {
  save(yaml("p", api::kPod) + yaml("s") + yaml("ns", api::kNamespace));
  pause_at("apply ns");
  EXPECT_EQ(record().objects.size(), 3u);
  EXPECT_EQ(run(), "apply ns, apply s, apply p, record");
  EXPECT_TRUE(record().is_applied);
  EXPECT_NE(write_manifest_record(record()).body.find("coracle.io/manifest-record"),
            std::string::npos);
  EXPECT_TRUE(is_idle());
  start();
  EXPECT_EQ(run(), "");
}

TEST_F(ManifestApplierTest, AFileOfTheDataDirectoryHidesThatOfTheFirmware) {
  config.firmware_manifests = "/firmware";
  ASSERT_TRUE(disk.make_directories("/firmware"));
  ASSERT_TRUE(disk.write_file("/firmware/f.yaml", yaml("hidden"), 0600));
  ASSERT_TRUE(disk.write_file("/firmware/g.yaml", yaml("b"), 0600));
  save(yaml("a"));
  start();
  EXPECT_EQ(run(), "record, record, apply a, apply b, record, record");
}

TEST_F(ManifestApplierTest, DeletingTheRecordAppliesTheFileAgain) {
  install(yaml("a"));
  objects.erase(write_manifest_record(record()).key);
  pause_at("apply a");
  EXPECT_EQ(record().objects.size(), 1u);
  objects.erase(write_manifest_record(record()).key);
  EXPECT_EQ(run(), "apply a, record, apply a, record");
  save(yaml("b"));
  pause_at("delete a");
  objects.erase(write_manifest_record(record()).key);
  EXPECT_EQ(run(), "delete a, record, apply b, record");
}

TEST_F(ManifestApplierTest, PrunesAMinuteAfterAnObjectOrItsFileHasGone) {
  install(yaml("a") + yaml("b"));
  save(yaml("a"));
  EXPECT_EQ(run(seconds(59)), "record, apply a");
  EXPECT_EQ(run(seconds(2)), "delete b, record");
  EXPECT_EQ(record().objects.size(), 1u);
  save("");
  EXPECT_EQ(run(seconds(59)), "");
  refusals["delete a"] = fail(Code::kNotFound, "somebody was faster");
  EXPECT_EQ(run(seconds(2)), "record, delete a, record");
  EXPECT_EQ(record().version, 0u);
  EXPECT_TRUE(is_idle());
}

TEST_F(ManifestApplierTest, AnObjectThatAnotherFileDefinesIsAppliedFromThere) {
  install(yaml("a") + yaml("b"));
  install(yaml("a"), "g.yaml");
  save(yaml("b"));
  EXPECT_EQ(run(), "record, apply b, record, record, apply a, record");
  save("# nothing");
  save(yaml("a") + yaml("b"), "g.yaml");
  EXPECT_EQ(run(), "record, record, apply a, apply b, record, record");
}

TEST_F(ManifestApplierTest, KeptDataIsReportedOnceAndAFailedDeletionIsRepeated) {
  install(yaml("c", api::kPersistentVolumeClaim) + yaml("a"));
  save("");
  refusals["delete a"] = fail(Code::kForbidden, "denied");
  run(minutes(2));
  EXPECT_EQ(events,
            "PruneSkipped: f.yaml: kept PersistentVolumeClaim \"default/c\", because it holds "
            "data; delete it with kubectl if the data is no longer needed\n"
            "FailedApplyManifest: f.yaml: cannot delete Secret \"a\": denied\n");
  refusals.clear();
  EXPECT_EQ(run(minutes(5)), "delete a, record");
}

TEST_F(ManifestApplierTest, AnInvalidFileIsReportedOnceAndStopsAllPruning) {
  install(yaml("a"));
  install(yaml("b"), "g.yaml");
  save(yaml("a") + yaml("a"));
  EXPECT_EQ(run(), "");
  save("", "g.yaml");
  EXPECT_EQ(run(), "");
  EXPECT_TRUE(is_idle());
  EXPECT_EQ(events,
            "InvalidManifest: /data/manifests/f.yaml: line 4: Secret \"a\" is already defined at "
            "line 2\n");
  save(yaml("a"));
  save("text", "notes.txt");
  EXPECT_EQ(run(minutes(2)), "record, delete b, record");
  EXPECT_NE(events.find("notes.txt: not read"), std::string::npos);
}

TEST_F(ManifestApplierTest, ALateMountIsNoticedWithoutAnEventAndNothingIsPrunedMeanwhile) {
  const auto directory = disk.tree("/data/manifests").value();
  for (const char* link : {"mounted", "mounted.yaml"}) {
    install(yaml("a"));
    ASSERT_TRUE(directory->make_symlink("/late", link));
    save("");
    EXPECT_EQ(run(minutes(5)), "");
    EXPECT_NE(events.find(link), std::string::npos);
    ASSERT_TRUE(directory->remove(link));
    EXPECT_EQ(run(seconds(91)), "record, delete a, record");
  }
  install(yaml("a"));
  ASSERT_TRUE(disk.remove_tree("/data/manifests"));
  ASSERT_TRUE(disk.write_file("/data/manifests", "no directory", 0600));
  listener->on_files_changed();
  EXPECT_EQ(run(minutes(5)), "");
}

TEST_F(ManifestApplierTest, RetriesOnlyWhatFailedAndReportsItAfterAWhile) {
  for (int round = 0; round < 2; ++round) {
    refusals["apply a"] = fail(Code::kConflict, "busy");
    if (round == 0)
      save(yaml("a") + yaml("b"));
    else
      other_server_asks_to_apply_again();
    run(kOnePass);
    EXPECT_TRUE(objects.get(api::kSecret, "default", "b"));
    EXPECT_EQ(run(milliseconds(200)), "apply a");
    EXPECT_EQ(events, "");
    run(minutes(1));
    EXPECT_EQ(
        std::exchange(events, {}),
        "FailedApplyManifest: /data/manifests/f.yaml: line 2: cannot apply Secret \"a\": busy\n");
    refusals.clear();
    objects.put(api::kService, "ns/unrelated");
    EXPECT_EQ(run(kOnePass), "");
    objects.put(api::kNamespace, "ns");
    EXPECT_EQ(run(kOnePass), "apply a, record");
    EXPECT_TRUE(is_idle());
  }
}

TEST_F(ManifestApplierTest, AFileThatFailsPrunesNothingAndAnyChangeEndsTheBackOff) {
  install(yaml("old"));
  refusals["apply a"] = fail(Code::kForbidden, "denied");
  install(yaml("a"));
  EXPECT_TRUE(objects.get(api::kSecret, "default", "old"));
  listener->on_files_changed();
  EXPECT_EQ(run(milliseconds(150)), "apply a, apply a");
}

TEST_F(ManifestApplierTest, AMalformedObjectIsReportedAtOnce) {
  save(yaml("a, annotations: text") + yaml("b"));
  EXPECT_EQ(run(kOnePass), "record, apply b");
  EXPECT_TRUE(events.ends_with("metadata.annotations must be a map\n"));
}

TEST_F(ManifestApplierTest, APassEndsWhenTheRecordOrTheStoreFails) {
  refusals["record"] = fail(Code::kConflict, "denied");
  save(yaml("a") + yaml("b"));
  EXPECT_EQ(run(kOnePass), "record");
  run(minutes(1));
  EXPECT_EQ(events, "FailedApplyManifest: f.yaml: cannot write its record: denied\n");
  refusals = {{"apply a", fail(Code::kUnavailable, "no leader")}};
  run(minutes(2));
  EXPECT_FALSE(objects.get(api::kSecret, "default", "b"));
  refusals = {{"record", fail(Code::kConflict, "denied")}};
  objects.listeners.notify();
  EXPECT_EQ(run(kOnePass), "apply a, apply b, record");
}

TEST_F(ManifestApplierTest, WritesNothingWithoutAQuorumOrMembership) {
  objects.confirms_at_once = false;
  save(yaml("a"));
  for (int attempt = 0; attempt < 12; ++attempt) {
    EXPECT_EQ(run(seconds(21)), "");
    ASSERT_TRUE(objects.reader.is_pending());
    objects.reader.complete(fail(Code::kUnavailable, "no quorum"));
  }
  objects.confirms_at_once = true;
  objects.servers[0].id = 3;
  EXPECT_EQ(run(minutes(1)), "");
}

TEST_F(ManifestApplierTest, TheTimeWithoutAQuorumDoesNotDelayLaterAttempts) {
  objects.confirms_at_once = false;
  save(yaml("a"));
  for (int attempt = 0; attempt < 12; ++attempt) {
    run(seconds(21));
    objects.reader.complete(fail(Code::kUnavailable, "no quorum"));
  }
  objects.confirms_at_once = true;
  refusals["apply a"] = fail(Code::kForbidden, "exceeded quota");
  ASSERT_EQ(run(seconds(11)), "record, apply a, apply a");
  refusals.clear();
  EXPECT_TRUE(contains(run(minutes(2)), "apply a"));
}

TEST_F(ManifestApplierTest, AnImmutableObjectIsDeletedOnlyAfterADryRunOfItsReplacement) {
  install(yaml("j", api::kJob));
  refusals["try j"] = fail(Code::kInvalid, "bad");
  refusals["try j"].causes = {{"", "", "spec.template"}};
  install(yaml("j, labels: {a: b}", api::kJob));
  EXPECT_TRUE(events.ends_with("cannot apply Job \"j\": bad\n"));
  refusals.clear();
  listener->on_files_changed();
  EXPECT_EQ(run(), "apply j, try j, delete j, apply j, record");
  save(yaml("j", api::kJob));
  pause_at("apply j");
  other_server_applies_its_version();
  EXPECT_EQ(run(), "apply j, record");
}

TEST_F(ManifestApplierTest, ALostRaceForTheRecordIsRepeatedWithinThePass) {
  install(yaml("a"));
  save(yaml("a") + yaml("b"));
  save(yaml("c"), "g.yaml");
  pause_at("record");
  other_server_applies_its_version();
  objects.confirms_at_once = false;
  EXPECT_EQ(run(), "record, record, record, apply a, apply b, apply c, record, record");
  EXPECT_EQ(record().servers.size(), 2u);
}

TEST_F(ManifestApplierTest, AServerThatWasOvertakenStopsAndHasTheNewVersionAppliedAgain) {
  save(yaml("a") + yaml("b"));
  pause_at("apply a");
  other_server_applies_its_version();
  EXPECT_EQ(run(), "apply a, record");
  EXPECT_FALSE(record().is_applied);
  EXPECT_EQ(record().objects.size(), 2u);
  objects.servers.pop_back();
  objects.listeners.notify();
  EXPECT_EQ(run(), "record, apply a, apply b, record");
}

TEST_F(ManifestApplierTest, BeingOvertakenMattersOnlyAfterAWriteOrADeletion) {
  save(yaml("a"), "e.yaml");
  save(yaml("b"));
  pause_at("apply a");
  other_server_applies_its_version();
  EXPECT_EQ(run(), "apply a, record");
  EXPECT_TRUE(record().is_applied);
  install(yaml("c"));
  save(yaml("d"));
  pause_at("delete c");
  other_server_applies_its_version();
  EXPECT_EQ(run(), "delete c, record");
  EXPECT_FALSE(record().is_applied);
}

TEST_F(ManifestApplierTest, ChangesDuringAPassGetAPassOfTheirOwn) {
  save(yaml("a"));
  pause_at("apply a");
  other_server_asks_to_apply_again();
  world.run_for(seconds(1));
  EXPECT_EQ(run(), "apply a, apply a, record");
}

TEST_F(ManifestApplierTest, AScanDuringWhichAFileChangedIsDiscarded) {
  machine.job_latency = {seconds(1), seconds(1)};
  for (int tenths = 1; tenths < 10; ++tenths) {
    save("half: [");
    run(milliseconds(100 * tenths));
    listener->on_files_changed();
    run(seconds(1));
    install(yaml("a"));
  }
  EXPECT_EQ(events, "");
}

TEST_F(ManifestApplierTest, NothingRunsAfterAStopAtAnyMoment) {
  install(yaml("old"), "g.yaml");
  save("", "g.yaml");
  save("text", "notes.txt");
  save(yaml("a"));
  for (int turns = 0; turns < 12; ++turns) {
    objects.confirms_at_once = turns % 2 == 0;
    start();
    for (int turn = 0; turn < turns / 2; ++turn)
      world.step();
    applier->stop();
    const int reads = objects.reads;
    EXPECT_EQ(run(seconds(1)) + events, "");
    EXPECT_TRUE(is_idle());
    EXPECT_EQ(objects.reads, reads);
    EXPECT_EQ(objects.feeds.size() + objects.listeners.size(), 0u);
    EXPECT_FALSE(objects.reader.is_pending());
    EXPECT_EQ(watches.use_count(), 1);
  }
}

TEST_F(ManifestApplierTest, EachProblemGetsItsOwnEvent) {
  save("text", "a.txt");
  save("text", "b.txt");
  run();
  EXPECT_EQ(std::ranges::count(events, '\n'), 2);
  applier.reset();
  EXPECT_EQ(objects.feeds.size(), 0u);
}

TEST_F(ManifestApplierTest, AnIdleServerReadsItsFilesBeforeItAppliesThemAgain) {
  install(yaml("a"));
  other_server_asks_to_apply_again();
  EXPECT_EQ(run(minutes(2)), "apply a, record");
}

TEST_F(ManifestApplierTest, AServerWithAnotherVersionAddsNoObjectsToTheRecord) {
  other_server_applies_its_version();
  save(yaml("a"));
  EXPECT_EQ(run(), "record");
  EXPECT_TRUE(record().objects.empty());
}

}  // namespace
}  // namespace coracle::cluster
