// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/image/fake_registry.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class PodImagesTest : public AgentTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(machine_.disk().replace_file("/registries.yaml", kMirrorEverything, 0600));
    registry_.put("library/app", "1", app_);
    start();
  }
  void put_pod(std::string_view name,
               std::string_view policy,
               std::string_view more = {},
               std::string_view image = "app:1") {
    cluster_.put(api::kPod, join({"metadata: {name: ", name, ", namespace: default}\nspec: {", more,
                                  "nodeName: gw-1, containers: [{name: c, image: '", image,
                                  "', imagePullPolicy: ", policy, "}]}"}));
    settle();
  }
  void put_secret(std::string_view name, std::string_view login) {
    const std::string config =
        join({R"({"auths":{"https://index.docker.io/v1/":{"auth":")", base64(login), "\"}}}"});
    cluster_.put(api::kSecret, join({"metadata: {name: ", name, ", namespace: default}\n",
                                     "type: kubernetes.io/dockerconfigjson\n",
                                     "data: {.dockerconfigjson: '", base64(config), "'}"}));
    settle();
  }
  json::Node container(std::string_view pod) {
    return cluster_.state()
        .get(api::kPod, "default", pod)
        ->parse(tree_)["status"]["containerStatuses"]
        .at(0);
  }
  // "running", or the reason for which it waits.
  std::string state_of(std::string_view pod) {
    const json::Node state = container(pod)["state"];
    return state["running"] ? "running" : std::string(state["waiting"]["reason"].string());
  }
  size_t events_with(std::string_view part) const {
    return static_cast<size_t>(std::ranges::count_if(
        cluster_.events, [&](const std::string& event) { return event.find(part) != event.npos; }));
  }

  FakeRegistry registry_{machine_.queues()};
  const TestImage app_{{tar_entry("f", "one")}};
};

TEST_F(PodImagesTest, PoliciesDecideWhetherTheRegistryIsAsked) {
  put_pod("never", "Never");
  EXPECT_EQ(state_of("never"), "ErrImageNeverPull");
  put_pod("first", "IfNotPresent");
  EXPECT_EQ(state_of("first"), "running");
  EXPECT_EQ(state_of("never"), "running");
  EXPECT_EQ(container("first")["imageID"].string(),
            "docker.io/library/app@" + digest_of(app_.manifest));
  EXPECT_EQ(events_with("Pulled: Successfully pulled image \"app:1\" in "), 1u);
  const TestImage newer({tar_entry("f", "two")});
  registry_.put("library/app", "1", newer);
  registry_.requests.clear();
  put_pod("second", "IfNotPresent");
  EXPECT_TRUE(registry_.requests.empty());
  put_pod("always", "Always");
  EXPECT_EQ(container("always")["imageID"].string(),
            "docker.io/library/app@" + digest_of(newer.manifest));
  EXPECT_FALSE(agent_->images().free_all()) << "the older one still runs";
}

TEST_F(PodImagesTest, AnImageVolumeHasItsOwnPolicy) {
  registry_.put("library/data", "1", TestImage({tar_entry("f", "data")}));
  const auto volume = [](std::string_view policy) {
    return join({"volumes: [{name: v, image: {reference: 'data:1', pullPolicy: ", policy, "}}], "});
  };
  const std::string_view mounting = "IfNotPresent, volumeMounts: [{name: v, mountPath: /v}]";
  put_pod("never", mounting, volume("Never"));
  EXPECT_EQ(state_of("never"), "ErrImageNeverPull");
  EXPECT_EQ(events_with("Successfully pulled image \"data:1\""), 0u);
  put_pod("first", mounting, volume("IfNotPresent"));
  EXPECT_EQ(state_of("first"), "running");
  EXPECT_EQ(events_with("Successfully pulled image \"data:1\""), 1u);
}

TEST_F(PodImagesTest, ALoadedImageNeedsNoRegistryWhateverThePolicy) {
  load(layout_archive(app_, "app:1"));
  put_pod("always", "Always");
  EXPECT_EQ(state_of("always"), "running");
  EXPECT_EQ(registry_.connects, 0u);
  put_pod("pinned", "IfNotPresent", "", "app:1@" + digest_of("another manifest"));
  EXPECT_EQ(state_of("pinned"), "ErrImagePull");
  EXPECT_EQ(events_with("the node has app:1, but not with this digest"), 1u);
}

TEST_F(PodImagesTest, BackOffDoublesAndHonoursRetryAfter) {
  put_pod("web", "Always", "", "absent:1");
  run(seconds(75));
  EXPECT_EQ(registry_.requests.size(), 4u) << "after 0, 10, 30 and 70 s";
  EXPECT_EQ(state_of("web"), "ImagePullBackOff");
  registry_.forced_response = "HTTP/1.1 429 No\r\nRetry-After: 600\r\nContent-Length: 0\r\n\r\n";
  run(seconds(670));
  EXPECT_EQ(registry_.requests.size(), 5u) << "after 150 s";
  run(seconds(10));
  EXPECT_EQ(registry_.requests.size(), 6u);
}

TEST_F(PodImagesTest, APrivateImageRunsOnlyWithCredentials) {
  registry_.required_login = "alice:secret";
  put_secret("good", "alice:secret");
  put_secret("bad", "alice:guess");
  put_pod("owner", "IfNotPresent", "imagePullSecrets: [{name: bad}, {name: good}], ");
  ASSERT_EQ(state_of("owner"), "running");
  stop_agent();
  start();
  put_pod("none", "IfNotPresent");
  put_pod("guess", "IfNotPresent", "imagePullSecrets: [{name: bad}], ");
  put_pod("by-id", "Never", "", digest_of(app_.config));
  EXPECT_EQ(state_of("none"), "ErrImagePull");
  EXPECT_EQ(state_of("guess"), "ErrImagePull");
  EXPECT_EQ(state_of("by-id"), "ErrImageNeverPull");
  put_secret("bad", "alice:secret");
  EXPECT_EQ(state_of("guess"), "running") << "a corrected Secret ends the back-off";
}

TEST_F(PodImagesTest, AKnownCredentialNeedsNoRegistry) {
  registry_.required_login = "alice:secret";
  put_secret("one", "alice:secret");
  put_secret("copy", "alice:secret");
  put_pod("first", "IfNotPresent", "imagePullSecrets: [{name: one}], ");
  registry_.is_down = true;
  put_secret("one", "alice:rotated");
  put_pod("rotated", "IfNotPresent", "imagePullSecrets: [{name: one}], ");
  put_pod("copied", "IfNotPresent", "imagePullSecrets: [{name: copy}], ");
  put_pod("none", "IfNotPresent", "imagePullSecrets: [{name: missing}], ");
  EXPECT_EQ(state_of("rotated"), "running");
  EXPECT_EQ(state_of("copied"), "running");
  EXPECT_EQ(state_of("none"), "ErrImagePull");
  EXPECT_EQ(events_with("Unable to retrieve some image pull secrets (missing)"), 1u);
}

TEST_F(PodImagesTest, OnlyAPodThatRanBeforeStartsFromTheCacheAfterAPowerCut) {
  put_pod("web", "Always");
  ASSERT_EQ(state_of("web"), "running");
  machine_.disk().power_off();
  stop_agent();
  sandboxes_.shims.clear();
  machine_.disk().power_on();
  const std::string uid(cluster_.state().get(api::kPod, "default", "web")->uid());
  ASSERT_TRUE(machine_.disk().write_file("/data/pods/" + uid + "/record.json", "", 0600));
  registry_.is_down = true;
  start();
  put_pod("new", "Always");
  run(seconds(3));
  EXPECT_EQ(events_with("starting the image that this container ran before"), 1u);
  EXPECT_EQ(state_of("web"), "running");
  EXPECT_EQ(state_of("new"), "ImagePullBackOff");
}

TEST_F(PodImagesTest, ACorrectedImageDoesNotWaitForTheBackOffOfTheWrongOne) {
  put_pod("web", "Always", {}, "app:none");
  run(seconds(3));
  ASSERT_EQ(state_of("web"), "ImagePullBackOff");
  const json::Node root = cluster_.state().get(api::kPod, "default", "web")->parse(tree_);
  root["spec"]["containers"].at(0).set("image", "app:1");
  cluster_.put(api::kPod, json::write(root));
  run(seconds(1));
  EXPECT_EQ(state_of("web"), "running");
}

TEST_F(PodImagesTest, AChangedImageIsNotReplacedByTheCachedOne) {
  put_pod("web", "Always");
  registry_.is_down = true;
  const api::ObjectRef pod = cluster_.state().get(api::kPod, "default", "web");
  const json::Node root = pod->parse(tree_);
  root["spec"]["containers"].at(0).set("image", "app:2");
  cluster_.put(api::kPod, json::write(root));
  run(seconds(40));
  EXPECT_GT(events_with("Failed to pull image \"app:2\": "), 0u);
  EXPECT_NE(state_of("web"), "running");
}

}  // namespace
}  // namespace coracle::node
