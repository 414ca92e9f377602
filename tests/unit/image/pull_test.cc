// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/image/store_fixture.h"

namespace coracle::node {
namespace {

constexpr size_t kLayerBytes = 300'000;
constexpr const char* kApp = "docker.io/library/app:1";

class PullTest : public StoreFixture {
 protected:
  PullTest() { registry_.put("library/app", "1", app_); }
  void expect_whole() {
    EXPECT_TRUE(file_in(kApp, "base") == base_);
    EXPECT_TRUE(file_in(kApp, "top") == top_);
  }

  const std::string base_ = noise(kLayerBytes, "base");
  const std::string top_ = noise(kLayerBytes, "top");
  const TestImage app_{{tar_entry("base", base_), tar_entry("top", top_)}};
};

TEST_F(PullTest, ListsTheImageUnderItsTagAndItsDigestAndLeavesNoDownload) {
  EXPECT_EQ(pull("app:1"), kApp);
  restart();
  expect_whole();
  EXPECT_EQ(find("app@" + digest_of(app_.manifest)), find(kApp));
  EXPECT_EQ(find(kApp)->source, ImageSource::kPulled);
  EXPECT_EQ(files_in("downloads") + files_in("tmp"), 0u);
  EXPECT_EQ(registry_.connects, 1u);
}

TEST_F(PullTest, ALargeManifestIsChargedBeforeItIsHeld) {
  TestImage padded = app_;
  padded.manifest.append(500'000, ' ');
  registry_.put("library/app", "padded", padded);
  machine_.queues().job_bytes_max = 1 << 20;
  EXPECT_CONTAINS(pull("app:padded"), "the memory budget is too small");
  EXPECT_EQ(pull("app:1"), kApp);
  machine_.queues().job_bytes_max = SIZE_MAX;
  EXPECT_EQ(pull("app:padded"), "docker.io/library/app:padded");
}

TEST_F(PullTest, ARepeatedPullCostsOneHeadRequestAndNoWrite) {
  pull("app:1");
  registry_.requests.clear();
  const uint64_t operations = machine_.disk().platter().operations();
  EXPECT_EQ(pull("app:1"), kApp);
  EXPECT_EQ(registry_.requests, std::vector<std::string>{"HEAD /v2/library/app/manifests/1"});
  EXPECT_EQ(machine_.disk().platter().operations(), operations);
}

TEST_F(PullTest, ALayerIsFetchedOnceForAllImagesThatWantIt) {
  std::vector<AwaitedTask> tasks(6);
  for (size_t i = 0; i < tasks.size(); ++i) {
    const std::string tag = std::to_string(i / 2);
    registry_.put("library/other", tag,
                  TestImage({tar_entry("base", base_), tar_entry("own", tag)}));
    images_->pull({*api::parse_image_reference("other:" + tag)}, tasks[i].task);
  }
  for (AwaitedTask& task : tasks)
    EXPECT_CONTAINS(await(task), "docker.io/library/other:");
  EXPECT_EQ(registry_.count(digest_of(app_.blobs[0])), 1u);
  EXPECT_EQ(registry_.count("/manifests/"), 3u);
}

TEST_F(PullTest, ResumesAfterARestartWithoutFetchingAByteTwice) {
  registry_.down_after_bytes = kLayerBytes * 3 / 2;
  EXPECT_CONTAINS(pull("app:1"), "the download stopped after");
  EXPECT_EQ(find(kApp), nullptr);
  power_cycle();
  registry_.down_after_bytes = UINT64_MAX;
  registry_.is_down = false;
  EXPECT_EQ(pull("app:1"), kApp);
  expect_whole();
  EXPECT_LT(registry_.bytes_sent, 2 * kLayerBytes + 5000);
}

// On a link of 16 KiB/s, a power cut loses at most the ten seconds since the last sync.
TEST_F(PullTest, SurvivesAPowerCutAtEveryWriteAndLosesLittleOfASlowDownload) {
  registry_.time_for_each_read = seconds(1);
  for (uint64_t cut = 1;; ++cut) {
    registry_.bytes_sent = 0;
    machine_.disk().faults().power_off_at = machine_.disk().platter().operations() + cut;
    const bool acknowledged = pull("app:1") == kApp;
    const bool was_cut = !machine_.disk().platter().powered();
    power_cycle();
    ASSERT_TRUE(!acknowledged || find(kApp) != nullptr) << cut;
    if (find(kApp) != nullptr) expect_whole();
    ASSERT_EQ(pull("app:1"), kApp) << cut;
    expect_whole();
    ASSERT_LT(registry_.bytes_sent, 2 * kLayerBytes + size_t{13} * 16 * 1024) << cut;
    remove(kApp);
    ASSERT_EQ(files_in("layers") + files_in("downloads") + files_in("tmp"), 0u) << cut;
    if (!was_cut) {
      EXPECT_GT(cut, 50u);
      break;
    }
  }
}

TEST_F(PullTest, ADamagedPartialDownloadIsFetchedAgainFromTheDamage) {
  registry_.down_after_bytes = kLayerBytes * 2 / 3;
  pull("app:1");
  machine_.disk().flip_bits(store().paths().download(digest_of(app_.blobs[0])), 100'000, 4);
  registry_.down_after_bytes = UINT64_MAX;
  registry_.is_down = false;
  EXPECT_EQ(pull("app:1"), kApp);
  expect_whole();
}

TEST_F(PullTest, AnAbandonedDownloadIsRemovedAfterADay) {
  registry_.down_after_bytes = kLayerBytes * 3 / 2;
  pull("app:1");
  world_.run_for(minutes(23 * 60));
  tick();
  EXPECT_EQ(files_in("layers"), 1u);
  world_.run_for(minutes(60));
  tick();
  EXPECT_EQ(files_in("layers") + files_in("downloads") + files_in("tmp"), 0u);
}

TEST_F(PullTest, APullThatNobodyWaitsForEnds) {
  auto awaited = std::make_unique<AwaitedTask>();
  images_->pull({*api::parse_image_reference("app:1")}, awaited->task);
  world_.run_until([&] { return !registry_.requests.empty(); }, seconds(1));
  awaited.reset();
  world_.run_for(seconds(5));
  EXPECT_EQ(registry_.count(digest_of(app_.blobs[1])), 0u);
  EXPECT_TRUE(world_.idle()) << "no timer is left";
}

TEST_F(PullTest, OneTimeoutFailsThePullsThatWaitForTheSameRegistry) {
  registry_.times_out = true;
  std::vector<AwaitedTask> tasks(10);
  for (size_t i = 0; i < tasks.size(); ++i)
    images_->pull({*api::parse_image_reference("app:" + std::to_string(i))}, tasks[i].task);
  for (AwaitedTask& task : tasks)
    EXPECT_CONTAINS(await(task), "timed out");
  EXPECT_EQ(registry_.connects, 4u) << "two pulls, each with a mirror and the default endpoint";
}

TEST_F(PullTest, SlowManifestsDelayNoOtherPull) {
  registry_.time_for_slow_names = seconds(25);
  std::vector<AwaitedTask> tasks(4);
  for (size_t at = 0; at < tasks.size(); ++at)
    images_->pull({*api::parse_image_reference("slow:" + std::to_string(at))}, tasks[at].task);
  const Mono began = machine_.clock().now();
  EXPECT_EQ(pull("app:1"), kApp);
  EXPECT_LT(machine_.clock().now() - began, seconds(10));
}

TEST_F(PullTest, SlowLayersDelayNoPullFromAnotherRegistry) {
  registry_.time_for_slow_names = seconds(100);
  std::vector<AwaitedTask> tasks(3);
  for (size_t at = 0; at < tasks.size(); ++at) {
    const std::string tag = std::to_string(at);
    registry_.put("slow", tag, TestImage({tar_entry("own", tag)}));
    images_->pull({*api::parse_image_reference("other.example/slow:" + tag)}, tasks[at].task);
  }
  world_.run_for(seconds(120));  // Their manifests have come.
  const Mono began = machine_.clock().now();
  EXPECT_EQ(pull("app:1"), kApp);
  EXPECT_LT(machine_.clock().now() - began, seconds(10));
}

TEST_F(PullTest, AnImageThatDoesNotFitIsNotDownloadedAgainUntilThereIsMoreRoom) {
  registry_.put(
      "library/big", "1",
      TestImage({tar_entry("base", base_), tar_entry("zeros", std::string(4 << 20, '\0'))}));
  machine_.disk().faults().capacity = 7 << 20;
  EXPECT_CONTAINS(pull("big:1"), "no space left on the disk");
  EXPECT_EQ(files_in("layers") + files_in("downloads") + files_in("tmp"), 0u);
  registry_.bytes_sent = 0;
  EXPECT_CONTAINS(pull("big:1"), "no space left on the disk");
  EXPECT_LT(registry_.bytes_sent, 2000u);
  machine_.disk().faults().capacity = 12 << 20;
  EXPECT_EQ(pull("big:1"), "docker.io/library/big:1");
}

TEST_F(PullTest, KnowingTheIdOfAPrivateImageGivesNoAccessToIt) {
  pull("app:1");
  registry_.files["/v2/library/thief/manifests/1"] = app_.manifest;
  EXPECT_CONTAINS(pull("thief:1"), "404");
  EXPECT_FALSE(find(kApp)->is_granted("docker.io/library/thief", {}));
}

TEST_F(PullTest, AManifestMustMatchThePinnedDigest) {
  const std::string pinned = digest_of("something else");
  registry_.files["/v2/library/app/manifests/" + pinned] = app_.manifest;
  EXPECT_CONTAINS(pull("app:1@" + pinned), "does not match its digest");
  EXPECT_TRUE(store().all().empty());
}

TEST_F(PullTest, AnImageForOnePlatformIsPulledWhateverArchitectureItNames) {
  registry_.put("library/app", "1", TestImage({tar_entry("f", "x")}, R"("architecture":"s390x")"));
  EXPECT_EQ(pull("app:1"), kApp);
  ASSERT_EQ(warnings_.size(), 1u);
  EXPECT_CONTAINS(warnings_[0], "it is for linux/s390x");
  registry_.put("library/app", "2", TestImage({tar_entry("f", "x")}, R"("os":"windows")"));
  EXPECT_CONTAINS(pull("app:2"), "no match for platform");
}

TEST_F(PullTest, AContentEncodingIsRemoved) {
  registry_.compresses = true;
  EXPECT_EQ(pull("app:1"), kApp);
  expect_whole();
}

TEST_F(PullTest, AForeignLayerComesFromItsUrls) {
  TestImage image({tar_entry("f", "x")});
  const std::string blob = std::exchange(image.blobs, {}).front();
  image.manifest = join(
      {R"({"config":)", descriptor_of(image.config), R"(,"layers":[)",
       descriptor_of(blob, R"("urls":["ftp://a/b","http://cdn.test/no","http://cdn.test/a b"])"),
       "]}"});
  registry_.put("library/app", "1", image);
  EXPECT_CONTAINS(pull("app:1"), "http://cdn.test/no: 404");
  registry_.files["/a%20b"] = blob;
  EXPECT_EQ(pull("app:1"), kApp);
  EXPECT_EQ(file_in(kApp, "f"), "x");
}

}  // namespace
}  // namespace coracle::node
