// SPDX-License-Identifier: GPL-2.0-or-later
// Fields of a Pod's status that clients of a kubelet rely on.
#include "base/bytes.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class PodStatusTest : public AgentTest {
 protected:
  void change_image(std::string_view image) {
    json::Tree tree;
    const json::Node pod = cluster_.state().get(api::kPod, "default", "web")->parse(tree);
    pod["spec"]["containers"].at(0).set("image", image);
    cluster_.put(api::kPod, json::write(pod));
    settle();
    sandboxes_.exit("web-0", 0);
  }
  bool is_ready() { return status()["containerStatuses"].at(0)["ready"].boolean(); }
};

TEST_F(PodStatusTest, AContainerWithoutRequestsHasEmptyResources) {
  run_web();
  EXPECT_EQ(json::write(status()["containerStatuses"].at(0)["resources"]), "{}");
  EXPECT_FALSE(status()["allocatedResources"]);
}

TEST_F(PodStatusTest, AllocatedResourcesAreThoseOfTheWholePod) {
  start();
  load_busybox();
  cluster_.put(api::kPod, R"(
metadata: {name: web, namespace: default}
spec:
  nodeName: gw-1
  overhead: {cpu: 1m}
  initContainers:
  - {name: side, image: busybox, restartPolicy: Always, resources: {requests: {cpu: 10m}}}
  - {name: init, image: busybox, resources: {requests: {cpu: 100m}}}
  containers:
  - {name: a, image: busybox, resources: {requests: {cpu: 20m}}}
  - {name: b, image: busybox, resources: {requests: {cpu: 30m}}}
)");
  run(seconds(1));
  EXPECT_EQ(json::write(status()["allocatedResources"]), R"({"cpu":"111m"})");
}

TEST_F(PodStatusTest, AChangeOfTheImageShowsAsNotReadyOnlyIfItTakesLong) {
  run_web();
  change_image("absent");
  run(seconds(1));
  EXPECT_TRUE(is_ready());
  run(seconds(2));
  EXPECT_FALSE(is_ready());
}

}  // namespace
}  // namespace coracle::node
