// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

constexpr size_t kInitContainers = 60;

class ManyInitContainersTest : public AgentTest {
 protected:
  void SetUp() override {
    start();
    load_busybox();
    std::string pod =
        "metadata: {name: web, namespace: default}\n"
        "spec:\n  nodeName: gw-1\n  containers: [{name: web, image: busybox}]\n"
        "  initContainers:\n";
    for (size_t i = 0; i < kInitContainers; ++i)
      pod += join({"  - {name: i", std::to_string(i), ", image: busybox}\n"});
    cluster_.put(api::kPod, pod);
    run(seconds(1));
    uid_ = cluster_.state().get(api::kPod, "default", "web")->uid();
  }
  void finish(size_t index) {
    sandboxes_.exit(join({"i", std::to_string(index), "-0"}), 0);
    run(milliseconds(200));
  }
  std::string on_data_disk() {
    port::Disk& disk = machine_.disk();
    return *disk.read_file(join({"/data/pods/", uid_, "/record.json"}));
  }
  static size_t finished(const Result<PodRecord>& record) {
    return static_cast<size_t>(
        std::ranges::count(record->containers, RunState::kTerminated, &ContainerState::run));
  }

  std::string uid_;
};

TEST_F(ManyInitContainersTest, TheRecordOnTheDataDiskShowsEachChange) {
  for (size_t i = 0; i < kInitContainers; ++i) {
    finish(i);
    const Result<PodRecord> record = parse_record(on_data_disk());
    ASSERT_EQ(finished(record), i + 1);
    ASSERT_EQ(record->containers[i + 1].run, RunState::kRunning);
  }
}

TEST_F(ManyInitContainersTest, ANewDaemonStartsNoneTwice) {
  for (size_t i = 0; i < 3; ++i)
    finish(i);
  stop_agent();
  start();
  finish(3);
  EXPECT_EQ(sandboxes_.only().starts.size(), 5u);
}

}  // namespace
}  // namespace coracle::node
