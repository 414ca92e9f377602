// SPDX-License-Identifier: GPL-2.0-or-later
// What a crash loop writes to the data disk, and what a power cut leaves of Pods. The test does the
// shim's part: it writes the logs and says whether a layer is unchanged.
#include "base/bytes.h"
#include "base/log.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class CrashLoopTest : public AgentTest {
 protected:
  void run_pod(std::string_view policy) {
    start();
    load_busybox();
    uid_ = cluster_
               .put(api::kPod, join({"metadata: {name: web, namespace: default}\n"
                                     "spec: {nodeName: gw-1, restartPolicy: ",
                                     policy, ", containers: [{name: web, image: busybox}]}"}))
               ->uid();
    settle();
  }
  // Until attempt 2, the first with a kept layer, has crashed.
  void enter_loop(std::string_view policy = "Always") {
    run_pod(policy);
    ASSERT_TRUE(disk().make_directories(path("/sandbox/kept")));
    crash();
    for (int i = 0; i < 2; ++i)
      restart_and_crash();
  }
  void crash(int code = 1) {
    const port::ContainerStart start = sandboxes_.only().starts.back();
    std::string log = start.log_path;
    for (const port::SandboxMount& mount : start.mounts) {
      if (mount.type == "buffer") log = mount.source;
      if (mount.type == "stamp") write(mount.target + ".same", "");
    }
    write(log, join({"2026-01-01T00:00:00Z stdout F ", start.id, "\n"}));
    sandboxes_.exit(start.id, code);
    settle();
  }
  void await_start() {
    for (int i = 0; i < 1000 && sandboxes_.only().containers.empty(); ++i)
      run(milliseconds(500));
  }
  void restart_and_crash(int code = 1) {
    await_start();
    crash(code);
  }
  // The agent gets no chance to write: its exit is undone.
  void kill_agent() {
    const std::string record = read("/record.json");
    const Result<std::string> deferred = disk().read_file(path("/run/deferred-record"));
    const std::vector<std::string> logs = *disk().list(path("/logs/web"));
    std::map<std::string, std::string> texts;
    for (const std::string& name : logs)
      texts[name] = read("/logs/web/" + name);
    stop_agent();
    write(path("/record.json"), record);
    if (deferred) write(path("/run/deferred-record"), *deferred);
    for (const auto& [name, text] : texts)
      write(path("/logs/web/" + name), text);
  }
  void cut_power() {
    kill_agent();
    sandboxes_.shims.clear();
    for (const char* directory : {"/run/pods", "/run/logs"})
      ASSERT_TRUE(disk().remove_tree(directory));
  }

  port::Disk& disk() { return machine_.disk(); }
  std::string path(std::string_view name) const { return join({"/data/pods/", uid_, name}); }
  std::string read(const std::string& name) {
    const Result<std::string> text = disk().read_file(path(name));
    return text ? *text : "none";
  }
  void write(const std::string& file, std::string_view text) {
    ASSERT_TRUE(disk().write_file(file, text, 0600)) << file;
  }
  std::string names(std::string_view directory) {
    std::string text;
    const std::vector<std::string> all = *disk().list(path(directory));
    for (const std::string& name : all)
      text += join({text.empty() ? "" : " ", name});
    return text;
  }
  int64_t restarts() { return status()["containerStatuses"].at(0)["restartCount"].integer(); }
  std::string previous_log() {
    api::LogOptions options;
    options.previous = true;
    return logs(options);
  }

  std::string uid_;
};

TEST_F(CrashLoopTest, FurtherRoundsChangeNothingOnTheDataDiskAndCostOneStatusEach) {
  enter_loop();
  const std::string record = read("/record.json");
  const size_t statuses = cluster_.statuses_written;
  for (int i = 0; i < 3; ++i)
    restart_and_crash();
  EXPECT_EQ(restarts(), 5);
  EXPECT_EQ(cluster_.statuses_written, statuses + 3);
  EXPECT_EQ(read("/record.json"), record);
  EXPECT_EQ(names("/logs/web"), "1.log 2.log");
  EXPECT_EQ(names("/containers"), "web-2");
  EXPECT_EQ(logs({}), "web-5\n");
  EXPECT_EQ(disk().list(join({"/run/logs/", uid_, "/web"}))->size(), 4u) << "two logs, two links";
}

TEST_F(CrashLoopTest, ALayerThatChangedIsReplaced) {
  enter_loop();
  write(path("/containers/web-2/upper/file"), "");
  restart_and_crash();
  EXPECT_EQ(names("/containers"), "web-3");
  ASSERT_TRUE(disk().remove(path("/sandbox/kept/web.root.same")));
  restart_and_crash();
  EXPECT_EQ(names("/containers"), "web-4");
}

TEST_F(CrashLoopTest, AnotherExitCodeAndTheDaemonsExitAreWrittenWithTheirLogs) {
  enter_loop();
  restart_and_crash();
  restart_and_crash(2);
  EXPECT_EQ(names("/logs/web"), "3.log 4.log");
  restart_and_crash(2);
  EXPECT_EQ(names("/logs/web"), "3.log 4.log");
  stop_agent();
  EXPECT_EQ(names("/logs/web"), "4.log 5.log");
  EXPECT_EQ(parse_record(read("/record.json"))->containers[0].attempt, 5);
}

TEST_F(CrashLoopTest, ALoopIsWrittenEverySixHours) {
  enter_loop();
  const Mono end = world_.now() + minutes(6 * 60);
  for (int i = 0; i < 4; ++i)  // to the longest back-off
    restart_and_crash();
  while (world_.now() < end) {
    EXPECT_EQ(names("/logs/web"), "1.log 2.log");
    world_.run_for(minutes(5));
    run(milliseconds(20));
    crash();
  }
  EXPECT_EQ(parse_record(read("/record.json"))->containers[0].attempt, restarts());
}

TEST_F(CrashLoopTest, AContainerThatRecoversIsWrittenToTheDataDisk) {
  enter_loop();
  await_start();
  run(seconds(1));
  EXPECT_TRUE(container_state()["running"]);
  EXPECT_NE(parse_record(read("/record.json"))->containers[0].run, RunState::kRunning);
  run(minutes(2));
  EXPECT_EQ(parse_record(read("/record.json"))->containers[0].run, RunState::kRunning);
}

TEST_F(CrashLoopTest, SuccessIsWrittenAtOnceAndFreesTheBuffers) {
  enter_loop("OnFailure");
  restart_and_crash(0);
  EXPECT_EQ(parse_record(read("/record.json"))->phase, Phase::kEnded);
  EXPECT_FALSE(disk().stat("/run/logs/" + uid_));
  EXPECT_EQ(logs({}), "web-3\n");
}

TEST_F(CrashLoopTest, TheNextDaemonFindsWhatWasDeferred) {
  enter_loop();
  await_start();
  kill_agent();
  start();
  run(seconds(10));
  EXPECT_TRUE(container_state()["running"]);
  EXPECT_FALSE(has_order("kill web-3"));
}

TEST_F(CrashLoopTest, APowerCutKeepsTheCountAndAnEarlierCrash) {
  enter_loop();
  for (int i = 0; i < 2; ++i)
    restart_and_crash();
  cut_power();
  start();
  run(seconds(5));
  EXPECT_TRUE(container_state()["running"]);
  EXPECT_EQ(restarts(), 5);
  EXPECT_EQ(previous_log(), "web-2\n");
}

TEST_F(CrashLoopTest, APodThatNeverRestartsDoesNotRunAgainWithoutItsRecord) {
  run_pod("Never");
  cut_power();
  ASSERT_TRUE(disk().remove_tree(path("")));
  start();
  run(seconds(5));
  EXPECT_TRUE(sandboxes_.shims.empty());
  EXPECT_EQ(status()["phase"].string(), "Failed");
  EXPECT_EQ(container_state()["terminated"]["reason"].string(), "ContainerStatusUnknown");
}

TEST_F(CrashLoopTest, RestartsAreCountedWithoutTheRecord) {
  run_pod("Always");
  for (int cuts = 1; cuts <= 2; ++cuts) {
    cut_power();
    ASSERT_TRUE(disk().remove_tree(path("")));
    start();
    run(seconds(5));
    EXPECT_TRUE(container_state()["running"]);
    EXPECT_EQ(restarts(), cuts);
  }
}

TEST_F(CrashLoopTest, AnOutageIsLoggedOnceForAPod) {
  static int lines;
  lines = 0;
  set_log_level(Level::kInfo);
  set_log_sink([](Level, std::string_view line) {
    if (line.starts_with("node: API request for a pod failed")) ++lines;
  });
  cluster_.is_unavailable = true;
  run_pod("Always");
  run(minutes(5));
  EXPECT_EQ(lines, 1);
}

TEST_F(CrashLoopTest, ARunThatNoServerHeardOfIsSynced) {
  cluster_.is_unreachable = true;
  run_pod("Never");
  run(seconds(1));
  machine_.disk().power_off();
  stop_agent();
  machine_.disk().power_on();
  const Result<PodRecord> record = parse_record(read("/record.json"));
  ASSERT_TRUE(record);
  EXPECT_EQ(record->containers[0].run, RunState::kRunning);
}

}  // namespace
}  // namespace coracle::node
