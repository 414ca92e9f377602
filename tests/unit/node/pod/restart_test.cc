// SPDX-License-Identifier: GPL-2.0-or-later
// What an agent makes of a pod's directory that a power cut or a bad flash has left.
#include "base/bytes.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class RestartTest : public AgentTest {
 protected:
  std::string directory() {
    return join({"/data/pods/", cluster_.state().get(api::kPod, "default", "web")->uid()});
  }
  void tear_record() {
    ASSERT_TRUE(machine_.disk().write_file(directory() + "/record.json", "", 0600));
  }
};

TEST_F(RestartTest, APodWhoseRecordIsTornStartsAnew) {
  run_web();
  stop_agent();
  tear_record();
  sandboxes_.shims.clear();  // the power cut took them
  start();
  run(seconds(5));
  ASSERT_EQ(sandboxes_.shims.size(), 1u);
  EXPECT_TRUE(container_state()["running"]);
  EXPECT_EQ(status()["phase"].string(), "Running");
}

TEST_F(RestartTest, AClockThatWasSetEndsNoPodBeforeItsDeadline) {
  start();
  load_busybox();
  cluster_.put(api::kPod, R"(
metadata: {name: web, namespace: default}
spec: {nodeName: gw-1, activeDeadlineSeconds: 3600, containers: [{name: web, image: busybox}]}
)");
  settle();
  machine_.clock().set_wall(machine_.clock().wall() + minutes(24 * 60));
  stop_agent();
  start();
  run(minutes(59));
  EXPECT_EQ(status()["phase"].string(), "Running");
  run(minutes(2));
  EXPECT_EQ(status()["reason"].string(), "DeadlineExceeded");
}

TEST_F(RestartTest, WhatRunsBehindATornRecordEndsFirst) {
  run_web();
  stop_agent();
  tear_record();
  start();
  run(seconds(5));
  EXPECT_TRUE(container_state()["running"]);
  const FakeSandboxes::Shim& shim = sandboxes_.only();
  EXPECT_FALSE(shim.over);
  EXPECT_EQ(shim.starts.size(), 1u) << "in the new sandbox";
}

TEST_F(RestartTest, ATornRecordOfNoPodLeavesNothing) {
  run_web();
  stop_agent();
  tear_record();
  const std::string left = directory();
  cluster_.remove(api::kPod, "default", "web", 0);
  start();
  run(seconds(5));
  EXPECT_EQ(agent_->pods(), 0u);
  EXPECT_FALSE(machine_.disk().stat(left));
}

TEST_F(RestartTest, WhatARebootDiscardsIsInTheRunDirectory) {
  run_web();
  port::Disk& disk = machine_.disk();
  const char* const discarded[] = {"/sandbox", "/etc/hosts", "/shutdown.json",
                                   "/run/bundles/web-0/config.json"};
  for (const char* path : discarded)
    EXPECT_TRUE(disk.stat(directory() + path)) << path;
  stop_agent();
  sandboxes_.shims.clear();
  ASSERT_TRUE(disk.remove_tree("/run/pods"));
  for (const char* path : discarded)
    EXPECT_FALSE(disk.stat(directory() + path)) << path;
  start();
  run(seconds(5));
  EXPECT_TRUE(container_state()["running"]);
  EXPECT_EQ(status()["containerStatuses"].at(0)["restartCount"].integer(), 1);
  EXPECT_TRUE(disk.stat(directory() + "/etc/hosts"));
}

TEST_F(RestartTest, TheRecordIsWrittenInPlaceAndAnExitedContainerLeavesNoFiles) {
  run_web();
  port::Disk& disk = machine_.disk();
  const auto record = disk.open(directory() + "/record.json", port::OpenMode::kRead);
  ASSERT_TRUE(record);
  sandboxes_.exit("web-0", 1);
  settle();
  sandboxes_.exit("web-1", 1);
  settle();
  std::string text(4096, '\0');
  ASSERT_TRUE((*record)->read_at(0, text.data(), text.size()));
  EXPECT_NE(text.find("CrashLoopBackOff"), std::string::npos);
  EXPECT_TRUE(disk.list(directory() + "/containers")->empty());
  EXPECT_TRUE(disk.list(directory() + "/run/bundles")->empty());
}

// The volumes of Secrets lie there, with modes that are meant for containers.
TEST_F(RestartTest, OtherUsersOfTheNodeSeeNoVolumes) {
  ASSERT_TRUE(machine_.disk().make_directories("/run/pods", 0711));  // as an older daemon did
  start();
  for (const char* path : {"/run/pods", "/data/pods"})
    EXPECT_EQ(machine_.disk().stat(path)->mode, 0700u) << path;
}

}  // namespace
}  // namespace coracle::node
