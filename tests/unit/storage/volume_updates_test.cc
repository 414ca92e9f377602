// SPDX-License-Identifier: GPL-2.0-or-later
// Files of a running pod that follow API objects.
#include "base/bytes.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class VolumeUpdatesTest : public AgentTest {
 protected:
  void SetUp() override {
    start();
    load_busybox();
    put("first", "one");
    put("second", "one");
    cluster_.put(api::kPod, R"(
metadata: {name: web, namespace: default}
spec:
  nodeName: gw-1
  containers: [{name: web, image: busybox}]
  volumes: [{name: a, configMap: {name: first}}, {name: b, configMap: {name: second}}]
)");
    settle();
    ASSERT_EQ(status()["phase"].string(), "Running");
  }
  void put(std::string_view name, const std::string& text) {
    cluster_.put(api::kConfigMap,
                 join({"metadata: {name: ", name, ", namespace: default}\ndata: {f: ", text, "}"}));
  }
  std::string directory() {
    const api::ObjectRef pod = cluster_.state().get(api::kPod, "default", "web");
    return join({"/run/pods/", pod->uid(), "/volumes/b"});
  }
  std::string text() {
    port::Disk& disk = machine_.disk();
    return *disk.read_file(directory() + "/f");
  }
};

TEST_F(VolumeUpdatesTest, GoOnBesideAVolumeWhoseObjectIsGone) {
  cluster_.remove(api::kConfigMap, "default", "first", 0);
  put("second", "two");
  settle();
  EXPECT_EQ(text(), "two");
}

TEST_F(VolumeUpdatesTest, AreTriedAgainAfterAFailure) {
  port_sim::Faults& faults = machine_.disk().faults();
  faults.io_errors_last = true;
  faults.io_error_at = machine_.disk().platter().operations() + 4;
  put("second", "two");
  run(minutes(3));
  faults.io_error_at = 0;
  EXPECT_EQ(text(), "one");
  run(minutes(2));
  EXPECT_EQ(text(), "two");
  EXPECT_EQ(machine_.disk().list(directory())->size(), 3u) << "f, ..data and the set behind it";
}

}  // namespace
}  // namespace coracle::node
