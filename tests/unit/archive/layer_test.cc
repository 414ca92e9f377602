// SPDX-License-Identifier: GPL-2.0-or-later
#include "archive/decompress.h"
#include "image/node/store/lower_directories.h"
#include "port/sim/world.h"
#include "tests/unit/archive/string_source.h"
#include "tests/unit/image/store_fixture.h"

namespace coracle::node {
namespace {

std::string directory(const std::string& name, int mode = 0755) {
  return tar_entry(name + "/", "", '5', {}, mode);
}
std::string symlink(const std::string& name, const std::string& target) {
  return tar_entry(name, "", '2', target);
}

class LayerTest : public StoreFixture {
 protected:
  std::string load_layers(const std::vector<std::string>& layers, const char* name = "a:1") {
    return load(layout_archive(TestImage(layers), name));
  }
};

TEST_F(LayerTest, AnOmittedParentKeepsItsModeOverEachBase) {
  const std::string top = tar_entry("tmp/x", "x");
  load_layers({directory("tmp", 01777), top}, "a:1");
  load_layers({directory("tmp", 0700), top}, "b:1");
  load_layers({top}, "c:1");
  EXPECT_EQ(root_of("a:1").find("tmp")->stat.mode, 01777u);
  EXPECT_EQ(root_of("b:1").find("tmp")->stat.mode, 0700u);
  EXPECT_EQ(root_of("c:1").find("tmp")->stat.mode, 0755u);
}

TEST_F(LayerTest, ACompleteLayerIsSharedBetweenBases) {
  const std::string top = directory("app") + tar_entry("app/x", "x");
  load_layers({tar_entry("one", "1"), top}, "a:1");
  load_layers({tar_entry("two", "2"), top}, "b:1");
  EXPECT_EQ(files_in("layers"), 3u);
}

TEST_F(LayerTest, AnOmittedParentThatIsASymlinkBelowIsFollowed) {
  load_layers({directory("usr") + directory("usr/lib") + symlink("lib", "usr/lib") +
                   directory("run") + directory("var") + symlink("var/run", "/run"),
               tar_entry("lib/a", "a") + tar_entry("var/run/b", "b")});
  EXPECT_EQ(file_in("a:1", "usr/lib/a"), "a");
  EXPECT_EQ(file_in("a:1", "run/b"), "b");
  EXPECT_EQ(root_of("a:1").find("lib")->stat.type, port::FileType::kSymlink);
}

TEST_F(LayerTest, NamesAndSymlinksStopAtTheRootOfTheImage) {
  const std::pair<std::vector<std::string>, const char*> cases[] = {
      {{tar_entry("../../../evil", "x")}, "evil"},
      {{tar_entry("a/../b/evil", "x")}, "b/evil"},
      {{symlink("up", "../../..") + tar_entry("up/evil", "x")}, "evil"},
      {{symlink("up", "../../.."), tar_entry("up/evil", "x")}, "evil"},
      {{symlink("out", "/data") + tar_entry("out/evil", "x")}, "data/evil"},
      {{symlink("out", "/data"), tar_entry("out/evil", "x")}, "data/evil"},
      {{symlink("a", "/b/c") + symlink("b", "../d") + tar_entry("a/evil", "x")}, "d/c/evil"}};
  for (const auto& [layers, path] : cases) {
    load_layers(layers);
    EXPECT_EQ(file_in("a:1", path), "x") << path;
  }
  for (const char* outside : {"/evil", "/data/evil", "/data/images/evil", "/d"})
    EXPECT_FALSE(disk_.stat(outside)) << outside;
}

TEST_F(LayerTest, NoHardLinkLeadsOutOfTheImage) {
  for (const std::string& layer :
       {tar_entry("evil", "", '1', "../../refs.json"),
        symlink("out", "/data/images") + tar_entry("evil", "", '1', "out/refs.json")})
    EXPECT_CONTAINS(load_layers({layer}), "not a file of the image");
  EXPECT_CONTAINS(load_layers({symlink("a", "b") + symlink("b", "a"), tar_entry("a/x", "")}),
                  "too many levels");
  EXPECT_TRUE(store().all().empty());
  EXPECT_EQ(files_in("layers") + files_in("tmp"), 0u);
}

TEST_F(LayerTest, AHardLinkToADeviceIsLeftOutLikeTheDevice) {
  load_layers({tar_entry("dev/a", "", '3') + tar_entry("b", "", '1', "dev/a") +
               tar_entry("c", "", '1', "b") + tar_entry("file", "x")});
  EXPECT_EQ(file_in("a:1", "file"), "x");
  EXPECT_FALSE(root_of("a:1").find("c"));
}

TEST_F(LayerTest, OnlyRootCanEnterTheLayersAlsoOfAnEarlierRelease) {
  EXPECT_EQ(disk_.stat("/data/images/layers")->mode, 0700u);
  ASSERT_TRUE((*disk_.tree("/data/images"))->set_mode("layers", 0711));
  restart();
  EXPECT_EQ(disk_.stat("/data/images/layers")->mode, 0700u);
}

TEST_F(LayerTest, AWhiteoutHidesOnlyLowerLayersInEitherOrder) {
  const std::string base = directory("d") + tar_entry("d/old", "old") + tar_entry("f", "old");
  const std::string fresh = directory("d") + tar_entry("d/new", "new") + tar_entry("f", "new");
  const std::string whiteouts = tar_entry(".wh.d", "") + tar_entry(".wh.f", "");
  for (const std::string& top : {whiteouts + fresh, fresh + whiteouts}) {
    load_layers({base, top});
    EXPECT_EQ(file_in("a:1", "d/old"), "(absent)");
    EXPECT_EQ(file_in("a:1", "d/new"), "new");
    EXPECT_EQ(file_in("a:1", "f"), "new");
  }
}

TEST_F(LayerTest, WhiteoutsBelowAReplacedDirectoryAreIgnored) {
  load_layers({directory("d") + tar_entry("d/x", "") + directory("e") + tar_entry("e/x", "kept"),
               symlink("d", "e") + tar_entry("d/.wh.x", "")});
  EXPECT_EQ(file_in("a:1", "e/x"), "kept");
}

TEST_F(LayerTest, AnOpaqueRootHidesEverythingBelow) {
  load_layers({tar_entry("old", "") + directory("d") + tar_entry("d/old", ""),
               tar_entry(".wh..wh..opq", "") + directory("d") + tar_entry("d/new", "new")});
  EXPECT_EQ(file_in("a:1", "old"), "(absent)");
  EXPECT_EQ(file_in("a:1", "d/old"), "(absent)");
  EXPECT_EQ(file_in("a:1", "d/new"), "new");
}

TEST_F(LayerTest, AHardLinkReachesALowerLayer) {
  load_layers({directory("bin") + tar_entry("bin/tool", "code", '0', {}, 04755),
               tar_entry("alias", "", '1', "bin/tool")});
  EXPECT_EQ(file_in("a:1", "alias"), "code");
  EXPECT_EQ(root_of("a:1").find("alias")->stat.mode, 04755u);
  EXPECT_CONTAINS(load_layers({tar_entry("alias", "", '1', "nothing")}), "not a file of the image");
}

TEST_F(LayerTest, FilesAreReadThroughSymlinksOfAnyLayer) {
  load_layers({directory("nix") + directory("nix/etc") + tar_entry("nix/users", "app:x:7:7"),
               directory("nix") + directory("nix/etc") + symlink("nix/etc/passwd", "../users") +
                   symlink("etc", "/nix/etc")});
  EXPECT_EQ(file_in("a:1", "etc/passwd"), "app:x:7:7");
}

TEST_F(LayerTest, TheLastEntryNeedsNoPadding) {
  const std::string layer = tar_entry("f", "text").substr(0, 516);
  load(docker_archive("a:1", layer));
  EXPECT_EQ(file_in("a:1", "f"), "text");
  EXPECT_CONTAINS(load(docker_archive("b:1", layer.substr(0, 515))), "unexpected end");
}

TEST_F(LayerTest, LowerDirectoriesFitOnePageAndHoldNoRepeats) {
  const LinkPlace links{"/sandbox", "0"};
  EXPECT_EQ(*lower_directories(disk_, {"/a", "/empty", "/b", "/empty"}, links), "/empty:/b:/a");
  EXPECT_EQ(*lower_directories(disk_, {"/a:b", "/c"}, links), "l/0/0:l/0/1");
  std::vector<std::string> many;
  for (size_t i = 0; i < kImageLayersMax; ++i)
    many.push_back("/var/lib/coracle/images/layers/" + std::string(29, 'a') + std::to_string(i));
  EXPECT_LT(lower_directories(disk_, many, links)->size(), 2048u);
  EXPECT_EQ(*(*disk_.tree("/sandbox"))->read_link("l/0/0"), many.back());
}

std::string decompressed(const std::string& bytes) {
  StringSource source(bytes);
  DecompressedSource plain(source);
  const Result<std::string> text = read_whole(plain, SIZE_MAX / 2);
  return text ? *text : text.error().message;
}

TEST(Decompress, ChargesAZstdWindowAsFarAsItIsFilled) {
  port_sim::World world{1};
  port_sim::SimQueues& queues = world.machine().queues();
  queues.job_bytes_max = 4 << 20;
  const auto queue = queues.create_interruptible("pull");
  const auto outcome = [&](size_t blocks) {
    std::string frame = *from_hex("28b52ffd0080");  // with a window of 64 MiB
    for (size_t at = 1; at <= blocks; ++at)         // each of 128 KiB of "a"
      frame += *from_hex(at == blocks ? "03001061" : "02001061");
    StringSource source(frame);
    DecompressedSource plain(source, &queue->context());
    const Result<std::string> text = read_whole(plain, SIZE_MAX / 2);
    return text ? std::to_string(text->size() >> 20) + " MiB" : text.error().message;
  };
  EXPECT_EQ(outcome(16), "2 MiB");
  EXPECT_CONTAINS(outcome(64), "the zstd window is too large");
}

TEST(Decompress, ReadsConcatenatedStreamsAndNamesWhatItCannot) {
  // "abc" as a zstd frame with one raw block, and an empty skippable frame.
  const std::string frame = *from_hex("28b52ffd2003190000616263");
  const std::string skippable = *from_hex("502a4d1800000000");
  EXPECT_EQ(decompressed(skippable + frame + frame + skippable), "abcabc");
  EXPECT_EQ(decompressed(frame.substr(0, 11)), "zstd data is truncated");
  EXPECT_EQ(decompressed(gzip("ab") + gzip("") + gzip("c") + std::string(2000, '\0')), "abc");
  EXPECT_EQ(decompressed(gzip("abc").substr(0, 14)), "gzip data is truncated");
  EXPECT_CONTAINS(decompressed(*from_hex("fd377a585a000004e6d6")),
                  "xz compression is not supported");
  EXPECT_CONTAINS(decompressed("BZh91AY&SY.."), "bzip2 compression is not supported");
  EXPECT_EQ(decompressed("BZh is a file name"), "BZh is a file name");
}

}  // namespace
}  // namespace coracle::node
