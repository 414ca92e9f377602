// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "api/pod/image_name.h"
#include "archive/tar.h"
#include "tests/unit/archive/string_source.h"
#include "tests/unit/archive/tar_writer.h"
#include "tests/unit/image/store_fixture.h"

namespace coracle::node {
namespace {

TEST(ImageName, IsMadeFullAsDistributionDoes) {
  const std::pair<const char*, const char*> cases[] = {
      {"busybox", "docker.io/library/busybox:latest"},
      {"busybox:1.36", "docker.io/library/busybox:1.36"},
      {"me/app", "docker.io/me/app:latest"},
      {"docker.io/busybox", "docker.io/library/busybox:latest"},
      {"localhost/app:x", "localhost/app:x"},
      {"reg.example:5000/a/b", "reg.example:5000/a/b:latest"},
      {"busybox:1@sha256:0123456789012345678901234567890123456789012345678901234567890123",
       "docker.io/library/"
       "busybox@sha256:0123456789012345678901234567890123456789012345678901234567890123"}};
  for (const auto& [name, full] : cases)
    EXPECT_EQ(*api::normal_image_name(name), full);
  for (const char* name :
       {"", "UPPER", "a b", "a//b", "-a", "a:", "a:b:c", "a@sha256:12", "a.-b", "x/../y", "a___b"})
    EXPECT_FALSE(api::normal_image_name(name)) << name;
}

TEST(Tar, ReadsLongNamesPaxHeadersAndSkipsContent) {
  const std::string long_name = "deep/" + std::string(150, 'x');
  const std::string pax = "25 path=named/by/pax.txt\n";
  StringSource source(tar_end(tar_entry("././@LongLink", long_name + '\0', 'L') +
                              tar_entry("cut", "one") + tar_entry("PaxHeader", pax, 'x') +
                              tar_entry("old", std::string(1300, 'y')) +
                              tar_entry("link", "", '2', "target")));
  TarReader tar(source);
  TarEntry entry;
  ASSERT_TRUE(*tar.next(entry));
  EXPECT_EQ(entry.name, long_name);
  EXPECT_EQ(entry.size, 3u);
  ASSERT_TRUE(*tar.next(entry));
  EXPECT_EQ(entry.name, "named/by/pax.txt");
  EXPECT_EQ(entry.size, 1300u);
  ASSERT_TRUE(*tar.next(entry));
  EXPECT_EQ(entry.type, TarType::kSymlink);
  EXPECT_EQ(entry.link, "target");
  EXPECT_FALSE(*tar.next(entry));
}

TEST(Tar, RefusesDamage) {
  std::string bytes = tar_end(tar_entry("a", "content"));
  bytes[3] ^= 1;
  StringSource damaged(bytes);
  TarEntry entry;
  EXPECT_FALSE(TarReader(damaged).next(entry));
  StringSource cut(tar_entry("a", std::string(2000, 'z')).substr(0, 900));
  TarReader tar(cut);
  ASSERT_TRUE(tar.next(entry));
  EXPECT_FALSE(tar.next(entry));
}

TEST(ImageConfig, ThatIsLargeIsReadForEachStartWithinLimits) {
  const auto config = [](size_t variable_bytes, int volumes) {
    std::string names;
    for (int i = 0; i < volumes; ++i)
      names += join({i == 0 ? "" : ",", "\"/", std::to_string(i), "\":{}"});
    return join({R"({"config":{"StopSignal":"SIGINT","Env":["A=)", std::string(variable_bytes, 'a'),
                 R"("],"Volumes":{)", names, "}}}"});
  };
  Image image;
  ASSERT_TRUE(read_image_config(config(100'000, 256), image));
  EXPECT_TRUE(image.has_large_config && image.env.empty() && image.volumes.empty());
  EXPECT_EQ(image.stop_signal, "SIGINT");
  ASSERT_TRUE(read_large_config(config(100'000, 256), image));
  EXPECT_EQ(image.env.at(0).size(), 100'002u);
  EXPECT_EQ(image.volumes.size(), 256u);
  drop_large_config(image);
  EXPECT_TRUE(image.env.empty() && image.volumes.empty());
  EXPECT_FALSE(read_large_config(config(1, 257), image));
  EXPECT_FALSE(read_large_config(config(1'100'000, 0), image));
}

class ImageTest : public StoreFixture {};

TEST_F(ImageTest, LoadsAnArchiveAndFindsItAgainAfterARestart) {
  EXPECT_EQ(load(busybox_archive()), "docker.io/library/busybox:latest");
  const Image* image = find("busybox");
  ASSERT_NE(image, nullptr);
  EXPECT_EQ(image->command, std::vector<std::string>{"/bin/sh"});
  EXPECT_EQ(*disk_.read_file(store().paths().layer(image->layers[0]) + "/bin/sh"), "#!");
  EXPECT_EQ(find(image->id.substr(7, 12)), image);
  restart();
  EXPECT_NE(find("docker.io/library/busybox:latest"), nullptr);
}

TEST_F(ImageTest, UnpacksGzipInsideAndOutside) {
  const std::string layer = tar_end(tar_entry("f", "text"));
  const std::string config = image_config(digest_of(layer));
  const std::string packed = gzip(layer);
  const std::string archive = tar_end(
      tar_entry("c.json", config) + tar_entry("layer", packed) +
      tar_entry("manifest.json", R"([{"Config":"c.json","RepoTags":["a:1"],"Layers":["layer"]}])"));
  EXPECT_EQ(load(gzip(archive)), "docker.io/library/a:1");
  EXPECT_EQ(*disk_.read_file(store().paths().layer(find("a:1")->layers[0]) + "/f"), "text");
}

TEST_F(ImageTest, ReadsAnOciLayout) {
  const std::string layer = tar_end(tar_entry("f", "text"));
  const std::string packed = gzip(layer);
  const std::string config = image_config(digest_of(layer));
  const std::string manifest = R"({"schemaVersion":2,"config":{"digest":")" + digest_of(config) +
                               R"("},"layers":[{"digest":")" + digest_of(packed) + R"("}]})";
  const auto blob = [](const std::string& bytes) {
    return tar_entry("blobs/sha256/" + digest_of(bytes).substr(7), bytes);
  };
  const std::string index =
      R"({"manifests":[{"mediaType":"application/vnd.oci.image.manifest.v1+json","digest":")" +
      digest_of(manifest) + R"(","annotations":{"org.opencontainers.image.ref.name":"demo:2"}}]})";
  EXPECT_EQ(load(tar_end(tar_entry("oci-layout", "{}") + blob(packed) + blob(config) +
                         blob(manifest) + tar_entry("index.json", index))),
            "docker.io/library/demo:2");
}

TEST_F(ImageTest, RefusesContentThatDoesNotMatchItsDigest) {
  const std::string layer = tar_end(tar_entry("f", "text"));
  const std::string config = image_config(digest_of("something else"));
  const std::string archive = tar_end(
      tar_entry("c.json", config) + tar_entry("layer", layer) +
      tar_entry("manifest.json", R"([{"Config":"c.json","RepoTags":["a:1"],"Layers":["layer"]}])"));
  EXPECT_NE(load(archive).find("does not match the diff ID"), std::string::npos) << said_;
  EXPECT_EQ(store().all().size(), 0u);
  EXPECT_TRUE(machine_.disk().list("/data/images/layers")->empty());
  EXPECT_TRUE(machine_.disk().list("/data/images/tmp")->empty());
}

// Most often the disk is full: what was unpacked of it must not keep it so.
TEST_F(ImageTest, ALoadThatFailsLeavesNoneOfItsLayers) {
  load(busybox_archive());
  const std::string shared =
      tar_end(tar_entry("bin/", "", '5', {}, 0755) + tar_entry("bin/sh", "#!", '0', {}, 0755));
  const std::string good = tar_end(tar_entry("f", "text"));
  const std::string config = join({R"({"rootfs":{"diff_ids":[")", digest_of(shared), R"(",")",
                                   digest_of(good), R"(",")", digest_of("else"), R"("]}})"});
  const std::string manifest = R"([{"Config":"c.json","Layers":["1","2","3"]}])";
  load(tar_end(tar_entry("c.json", config) + tar_entry("1", shared) + tar_entry("2", good) +
               tar_entry("3", good) + tar_entry("manifest.json", manifest)));
  EXPECT_NE(said_.find("does not match the diff ID"), std::string::npos) << said_;
  EXPECT_EQ(machine_.disk().list("/data/images/layers")->size(), 1u) << "that of busybox";
  EXPECT_EQ(machine_.disk().list("/data/images/config")->size(), 1u);
}

TEST_F(ImageTest, LayersOfALoadThatWasCutShortGoAtTheNextStart) {
  load(busybox_archive());
  const std::string left = store().paths().layer("left");
  ASSERT_TRUE(disk_.make_directories(left + "/bin", 0755));
  restart();
  world_.run_for(seconds(1));
  EXPECT_FALSE(disk_.stat(left));
  EXPECT_TRUE(disk_.stat(store().paths().layer(find("busybox")->layers[0])));
}

TEST_F(ImageTest, TurnsWhiteoutsIntoOverlayForm) {
  load(docker_archive("a:1",
                      tar_end(tar_entry("d/", "", '5', {}, 0755) + tar_entry("d/.wh..wh..opq", "") +
                              tar_entry("d/.wh.gone", "") + tar_entry("dev/null", "", '3'))));
  const Image* image = find("a:1");
  ASSERT_NE(image, nullptr) << said_;
  Result<std::unique_ptr<port::Tree>> opened =
      machine_.disk().tree(store().paths().layer(image->layers[0]));
  port::Tree* tree = opened->get();
  EXPECT_EQ(tree->stat("d/gone")->type, port::FileType::kCharacterDevice);
  EXPECT_FALSE(tree->stat("dev/null"));
  EXPECT_FALSE(tree->stat("d/.wh..wh..opq"));
}

TEST_F(ImageTest, RemovesNamesAndThenTheImage) {
  load(busybox_archive());
  EXPECT_EQ(remove("nothing"), "image \"nothing\" not found");
  EXPECT_EQ(remove("busybox"), "busybox");
  EXPECT_EQ(find("busybox"), nullptr);
  EXPECT_TRUE(machine_.disk().list("/data/images/layers")->empty());
}

TEST_F(ImageTest, SurvivesAPowerCutAtAnyMomentOfALoad) {
  size_t listed = 0;
  for (uint64_t cut = 1; cut < 60; ++cut) {
    ASSERT_TRUE(disk_.write_file("/in.tar", busybox_archive(), 0600));
    machine_.disk().faults().power_off_at = machine_.disk().platter().operations() + cut;
    const bool acknowledged = load_path({"/in.tar"}) == "docker.io/library/busybox:latest";
    power_cycle();
    ASSERT_TRUE(!acknowledged || find("busybox") != nullptr) << cut;
    if (find("busybox") == nullptr) continue;
    ++listed;
    EXPECT_EQ(file_in("busybox", "bin/sh"), "#!") << cut;
    remove("busybox");
  }
  EXPECT_GT(listed, 0u);
  EXPECT_LT(listed, 59u);
}

}  // namespace
}  // namespace coracle::node
