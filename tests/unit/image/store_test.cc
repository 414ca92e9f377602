// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/image/store_fixture.h"

namespace coracle::node {
namespace {

std::string platform(std::string_view architecture, std::string_view variant = {}) {
  return join({R"("platform":{"os":"linux","architecture":")", architecture, R"(","variant":")",
               variant, "\"}"});
}

class StoreTest : public StoreFixture {
 protected:
  const TestImage app_{{tar_entry("f", "app")}};
  const std::string digest_ = digest_of(app_.manifest);
};

TEST_F(StoreTest, ALoadedImageIsFoundByTheDigestOfItsManifestOrIndex) {
  const std::string index = index_of({descriptor_of(app_.manifest, platform("amd64"))});
  std::vector<std::string> contents = app_.contents();
  contents.push_back(index);
  load(layout_archive({descriptor_of(index, named("app:1"))}, contents));
  restart();
  for (const std::string& name :
       {"app@" + digest_, "app:1@" + digest_, "app:1@" + digest_of(index)})
    EXPECT_EQ(file_in(name, "f"), "app") << name;
  EXPECT_EQ(find("app:1@" + digest_of("other")), nullptr);
}

TEST_F(StoreTest, TheBestVariantOfAnIndexIsTheOnlyOneUnpacked) {
  std::vector<std::string> descriptors;
  std::vector<std::string> contents;
  for (const char* variant : {"v5", "v6", "v7"}) {
    const TestImage image({tar_entry("f", variant)});
    descriptors.push_back(
        descriptor_of(image.manifest, platform("arm", variant) + "," + named("a:1")));
    for (const std::string& content : image.contents())
      contents.push_back(content);
  }
  EXPECT_EQ(load(layout_archive(descriptors, contents)),
            "no match for platform linux/amd64: the image is for linux/arm/v5, linux/arm/v6, "
            "linux/arm/v7");
  load_path({"/in.tar", "", *parse_platform("linux/arm/v6")});
  EXPECT_EQ(file_in("a:1", "f"), "v6");
  EXPECT_EQ(files_in("layers"), 1u);
}

TEST_F(StoreTest, AnExportWithOnlyOnePlatformOfItsIndexLoads) {
  const std::string index = index_of(
      {descriptor_of("absent", platform("amd64")), descriptor_of(app_.manifest, platform("386"))});
  std::vector<std::string> contents = app_.contents();
  contents.push_back(index);
  EXPECT_EQ(load(layout_archive({descriptor_of(index, named("a:1"))}, contents)),
            "docker.io/library/a:1");
}

TEST_F(StoreTest, ABareTagIsNoRepository) {
  EXPECT_EQ(load(layout_archive(app_, "1.4.2")), digest_of(app_.config));
  ASSERT_EQ(warnings_.size(), 1u);
  EXPECT_CONTAINS(warnings_[0], "only the tag 1.4.2; load it with --name");
  EXPECT_EQ(load(layout_archive(app_, "1.4.2"), "example.com/app"), "example.com/app:1.4.2");
  EXPECT_EQ(load(layout_archive(app_, "app")), "docker.io/library/app:latest");
  EXPECT_EQ(load(busybox_archive(), "box:2@" + digest_of("x")), "docker.io/library/box:2");
  EXPECT_EQ(file_in("box:2@" + digest_of("x"), "bin/sh"), "#!");
}

// The table and the layout are written out here as release 0.1.0 wrote them.
TEST_F(StoreTest, OpensATableOfVersionOne) {
  const std::string name = digest_of(tar_end(tar_entry("f", "app"))).substr(7, 32);
  const std::string id = digest_of(app_.config);
  ASSERT_TRUE(disk_.make_directories("/data/images/layers/" + name));
  ASSERT_TRUE(disk_.write_file("/data/images/layers/" + name + "/f", "old", 0644));
  ASSERT_TRUE(disk_.write_file("/data/images/config/" + id.substr(7) + ".json", app_.config, 0600));
  ASSERT_TRUE(disk_.write_file(
      "/data/images/refs.json",
      join({R"({"images":[{"id":")", id,
            R"(","size":2048,"names":["docker.io/library/app:1"],"layers":[")", name, "\"]}]}"}),
      0600));
  for (int start = 0; start < 2; ++start) {
    restart();
    EXPECT_EQ(file_in("app:1", "f"), "old");
    EXPECT_EQ(find("app:1")->source, ImageSource::kLoaded);
    EXPECT_EQ(find("app:1")->bytes, 2048u);
  }
}

TEST_F(StoreTest, NoDamagedByteOfTheTableCostsAnImage) {
  load(layout_archive(app_, "app:1"));
  const std::string path = "/data/images/refs.json";
  const std::string intact = *disk_.read_file(path);
  for (size_t at = 0; at < intact.size(); ++at) {
    machine_.disk().flip_bits(path, at, 1);
    restart();
    ASSERT_NE(find("app:1"), nullptr) << at;
    ASSERT_EQ(*disk_.read_file(path), intact) << at;
  }
}

TEST_F(StoreTest, LosingBothTablesKeepsTheLayers) {
  load(layout_archive(app_, "app:1"));
  for (const char* file : {"/data/images/refs.json", "/data/images/refs.copy.json"})
    ASSERT_TRUE(disk_.write_file(file, "", 0600));
  restart();
  EXPECT_EQ(file_in(digest_of(app_.config), "f"), "app");
  EXPECT_FALSE(find(digest_of(app_.config))->is_granted("", {})) << "it may have been private";
  EXPECT_EQ(load(layout_archive(app_, "app:1")), "docker.io/library/app:1");
  EXPECT_EQ(find("app:1")->source, ImageSource::kLoaded);
}

TEST_F(StoreTest, FirmwareImagesAreUsedInPlaceAndCanBeOverridden) {
  options_.directory = "/firmware";
  restart();
  load(layout_archive(app_, "app:1"));
  options_.directory = "/data/images";
  restart();
  EXPECT_EQ(find("app:1")->source, ImageSource::kFirmware);
  EXPECT_EQ(file_in("app:1", "f"), "app");
  EXPECT_EQ(files_in("layers"), 0u);
  EXPECT_CONTAINS(remove("app:1"), "part of the firmware");
  load(layout_archive(TestImage({tar_entry("f", "hotfix")}), "app:1"));
  EXPECT_EQ(file_in("app:1", "f"), "hotfix");
  remove("app:1");
  restart();
  EXPECT_EQ(file_in("app:1", "f"), "app");
}

TEST_F(StoreTest, DroppedArchivesAreLoadedOnceAndOnlyWhenComplete) {
  const std::string archive = layout_archive(app_, "app:1");
  ASSERT_TRUE(disk_.write_file("/data/import/app.tar", archive.substr(0, 700), 0600));
  ASSERT_TRUE(disk_.write_file("/data/import/notes.txt", std::string(600, 'x'), 0600));
  tick();
  ASSERT_TRUE(disk_.write_file("/data/import/app.tar", archive, 0600));
  for (int i = 0; i < 4; ++i)
    tick();
  EXPECT_EQ(file_in("app:1", "f"), "app");
  ASSERT_EQ(events_.size(), 1u);
  EXPECT_CONTAINS(events_[0], "/data/import/notes.txt");
  remove("app:1");
  restart();
  EXPECT_EQ(find("app:1"), nullptr);
  EXPECT_TRUE(disk_.stat("/data/import/app.tar"));
  events_.clear();
  ASSERT_TRUE(disk_.make_directories("/data/import/layout"));
  tick();
  tick();
  ASSERT_EQ(events_.size(), 1u);
  EXPECT_CONTAINS(events_[0], "/data/import/layout: it is not a regular file");
}

TEST_F(StoreTest, CollectionTakesTheLeastRecentlyUsedPulledImagesDownToTheLowThreshold) {
  constexpr size_t kBytes = 100'000;
  load(layout_archive(TestImage({tar_entry("f", noise(kBytes, "loaded"))}), "loaded:1"));
  for (const char* name : {"used", "recent", "old", "older"}) {
    registry_.put(join({"library/", name}), "1", TestImage({tar_entry("f", noise(kBytes, name))}));
    pull(join({name, ":1"}));
  }
  in_use_ = {find("used:1")->id};
  for (const char* name : {"older:1", "old:1", "recent:1"}) {
    images_->mark_used(find(name)->id);
    tick();
  }
  const auto names = [&] {
    std::string all;
    for (const Image& image : store().all())
      all += api::parse_image_reference(image.names[0])->path.substr(8) + " ";
    return all;
  };
  machine_.disk().faults().capacity = machine_.disk().platter().bytes_used() * 100 / 90;
  tick();
  EXPECT_EQ(names(), "loaded used recent old older ") << "they were pulled a moment ago";
  world_.run_for(minutes(2));
  tick();
  EXPECT_EQ(names(), "loaded used recent old ");
  machine_.disk().faults().capacity = machine_.disk().platter().bytes_used() + 5000;
  tick();
  EXPECT_EQ(names(), "loaded used recent ");
  images_->free_all();
  EXPECT_EQ(names(), "loaded used ");
}

}  // namespace
}  // namespace coracle::node
