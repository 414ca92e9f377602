// SPDX-License-Identifier: GPL-2.0-or-later
// Layers of real tools, and chunks inside files, are in
// tests/images/updates-pull-only-what-changed.
#include <zstd.h>

#include "image/node/partial/chunk_splitter.h"
#include "image/node/partial/chunked_tables.h"
#include "image/node/partial/range_parts.h"
#include "tests/unit/archive/string_source.h"
#include "tests/unit/image/store_fixture.h"

namespace coracle::node {
namespace {

std::string zstd_frame(std::string_view bytes) {
  std::string out(ZSTD_compressBound(bytes.size()), '\0');
  out.resize(ZSTD_compress(out.data(), out.size(), bytes.data(), bytes.size(), 1));
  return out;
}

std::string with_replaced(std::string text, const std::string& from, const std::string& to) {
  return text.replace(text.find(from), from.size(), to);
}

// A zstd:chunked layer whose files are named "0", "1" and so on, and have one chunk each. The few
// that a real writer would split, such as the first, are never reused.
struct ChunkedLayer {
  explicit ChunkedLayer(const std::vector<std::string>& files) {
    std::vector<std::string> listed;
    for (const std::string& content : files) {
      const std::string entry = tar_entry(std::to_string(listed.size()), content);
      const std::string size = std::to_string(content.size());
      entries += entry;
      add_segment(entry.substr(0, 512));
      const std::string offset = std::to_string(frames.size());
      frames += zstd_frame(content);
      listed.push_back(join({R"({"type":"reg","name":"}\"[\\","size":)", size, R"(,"digest":")",
                             digest_of(content), R"(","offset":)", offset, R"(,"endOffset":)",
                             std::to_string(frames.size()), "}"}));
      tar_split += R"({"type":1,"size":)" + size + "}\n";
      add_segment(entry.substr(512 + content.size()));
    }
    add_segment(tar_end(""));
    toc = json_list(listed);
  }

  void add_segment(const std::string& bytes) {
    frames += zstd_frame(bytes);
    tar_split += R"({"type":2,"payload":")" + base64(bytes) + "\"}\n";
  }

  TestImage image() const {
    TestImage made({entries});
    const std::string plain = descriptor_of(made.blobs[0]);
    std::string& blob = made.blobs[0] = frames;
    const std::string split_frame = zstd_frame(tar_split);
    const std::string toc_frame =
        zstd_frame(join({R"({"version":1,"entries":)", toc, R"(,"tarSplitDigest":")",
                         digest_of(split_frame), "\"}"}));
    const std::string prefix = "\"io.github.containers.zstd-chunked.";
    std::string notes = prefix + "manifest-checksum\":\"" + digest_of(toc_frame) + '"';
    for (const std::string* table : {&toc_frame, &split_frame}) {
      put_u32(blob, ZSTD_MAGIC_SKIPPABLE_START);
      put_u32(blob, static_cast<uint32_t>(table->size()));
      notes += join({",", prefix, table == &toc_frame ? "manifest" : "tarsplit", "-position\":\"",
                     std::to_string(blob.size()), ":", std::to_string(table->size()), ":0\""});
      blob += *table;
    }
    made.manifest =
        with_replaced(made.manifest, plain, descriptor_of(blob, "\"annotations\":{" + notes + "}"));
    return made;
  }

  std::string entries;
  std::string frames;
  std::string toc;
  std::string tar_split;
};

class PartialPullTest : public StoreFixture {
 protected:
  static constexpr size_t kFileBytes = 4000;
  static constexpr size_t kWholeBytes = 20 * kFileBytes;

  PartialPullTest() {
    for (size_t i = 0; i < kWholeBytes / kFileBytes; ++i)
      files_.push_back(noise(kFileBytes, std::to_string(i)));
    old_ = TestImage({ChunkedLayer(files_).entries});  // in gzip
    registry_.put("library/app", "1", old_);
    for (const size_t i : {3u, 4u, 9u, 15u})
      files_[i] = noise(kFileBytes, "new" + std::to_string(i));
    files_.push_back(files_[3]);
    registry_.put("library/app", "2", ChunkedLayer(files_).image());
  }

  // Returns what the registry has sent.
  uint64_t update(const std::string& name = "app:2") {
    registry_.bytes_sent = 0;
    pull(name);
    for (size_t i = 0; i < files_.size(); ++i)
      EXPECT_TRUE(file_in(name, std::to_string(i)) == files_[i]) << i;
    remove(name);
    EXPECT_EQ(files_in("downloads") + files_in("tmp"), 0u);
    return registry_.bytes_sent;
  }

  std::vector<std::string> files_;
  TestImage old_{{}};
};

TEST_F(PartialPullTest, WithNothingToReuseNoTableIsRequested) {
  EXPECT_GT(update(), kWholeBytes);
  EXPECT_EQ(registry_.count("/blobs/"), 2u);
}

TEST_F(PartialPullTest, ReusesAFirmwareImage) {
  options_.directory = "/firmware";
  restart();
  load(layout_archive(old_, "app:1"));
  options_.directory = "/data/images";
  restart();
  EXPECT_LT(update(), kWholeBytes / 2);
}

TEST_F(PartialPullTest, ADamagedFileOfTheSourceIsDownloaded) {
  pull("app:1");
  const uint64_t intact = update();
  machine_.disk().flip_bits(store().layer_paths(*find("app:1"))[0] + "/1", 10, 1);
  EXPECT_EQ((update() - intact) / kFileBytes, 1u);
}

TEST_F(PartialPullTest, TablesThatLieCostOnlyTheWholeDownload) {
  pull("app:1");
  const ChunkedLayer honest(files_);
  std::vector<ChunkedLayer> lies(7, honest);
  lies[0].toc = with_replaced(honest.toc, digest_of(files_[9]), digest_of(files_[1]));
  lies[1].toc = with_replaced(honest.toc, digest_of(files_[9]), digest_of("other"));
  lies[2].toc = with_replaced(honest.toc, "\"size\"", R"("chunkType":"zeros","size")");
  lies[3].toc = "[]";
  lies[4].toc = with_replaced(honest.toc, "4000", "1000000000000");
  lies[5].tar_split =
      with_replaced(honest.tar_split, base64(honest.entries.substr(0, 512)),
                    base64(tar_entry("0", files_[0], '0', "", 04755).substr(0, 512)));
  lies[6].tar_split += "{";
  for (const ChunkedLayer& lie : lies) {
    registry_.put("library/app", "2", lie.image());
    EXPECT_GT(update(), kWholeBytes);
  }
}

TEST_F(PartialPullTest, ALayerCannotTakeTheDiffIdOfAnother) {
  pull("app:1");
  std::vector<std::string> others = files_;
  others[0] = "forged";
  ChunkedLayer forged(others);
  forged.entries = ChunkedLayer(files_).entries;
  registry_.put("library/app", "forged", forged.image());
  EXPECT_CONTAINS(pull("app:forged"), "does not match the diff ID");
  EXPECT_LT(update(), kWholeBytes / 2);
}

TEST_F(PartialPullTest, OtherRepositoriesGetOnlyOpenImagesOfTheirRegistry) {
  registry_.put("library/other", "2", ChunkedLayer(files_).image());
  registry_.required_login = "alice:secret";
  AwaitedTask awaited;
  images_->pull({*api::parse_image_reference("app:1"),
                 {{"registry.test", "uid", {"alice", "secret", "", ""}}}},
                awaited.task);
  ASSERT_EQ(await(awaited), "docker.io/library/app:1");
  EXPECT_CONTAINS(pull("app:2"), "401");
  registry_.required_login.clear();
  EXPECT_GT(update("other:2"), kWholeBytes);
  EXPECT_LT(update(), kWholeBytes / 2);
  pull("app:1");  // It is now open to all Pods.
  EXPECT_LT(update("other:2"), kWholeBytes / 2);
  EXPECT_GT(update("example.com/library/app:2"), kWholeBytes);
}

TEST_F(PartialPullTest, OnAFullDiskOtherRepositoriesAreRemovedFirst) {
  registry_.put("library/other", "1", TestImage({tar_entry("f", std::string(8 << 20, 'x'))}));
  pull("app:1");
  pull("other:1");
  const auto fill_disk = [&] {
    machine_.disk().faults().capacity = machine_.disk().platter().bytes_used() + 5000;
  };
  fill_disk();
  EXPECT_CONTAINS(pull("app:2"), "unused images have now been removed");
  EXPECT_EQ(find("other:1"), nullptr);
  EXPECT_LT(update(), kWholeBytes / 2);

  fill_disk();
  EXPECT_CONTAINS(pull("app:2"), "no space left on the disk");
  EXPECT_EQ(find("app:1"), nullptr);
}

TEST_F(PartialPullTest, ResumesAfterAnOutageAndAPowerCut) {
  pull("app:1");
  const uint64_t needed = update();
  for (uint64_t sent = 1000; sent < needed; sent += 1000) {
    registry_.bytes_sent = 0;
    registry_.down_after_bytes = sent;
    pull("app:2");
    const uint64_t before = registry_.bytes_sent;
    power_cycle();
    registry_.down_after_bytes = UINT64_MAX;
    registry_.is_down = false;
    EXPECT_LT(before + update(), needed + 2 * kFileBytes) << sent;
  }
}

TEST_F(PartialPullTest, DamagedFilesOfAnEarlierAttemptAreDownloadedAgain) {
  pull("app:1");
  registry_.down_after_bytes = registry_.bytes_sent + 3 * kFileBytes;
  pull("app:2");
  const std::vector<std::string> names = disk_.list(store().paths().downloads()).value();
  ASSERT_EQ(names.size(), 4u);
  for (const std::string& name : names)
    machine_.disk().flip_bits(store().paths().download(name), 100, 1);
  registry_.down_after_bytes = UINT64_MAX;
  registry_.is_down = false;
  EXPECT_LT(update(), kWholeBytes / 2);
}

TEST_F(PartialPullTest, SurvivesAPowerCutAtEveryWrite) {
  pull("app:1");
  registry_.time_for_each_read = seconds(4);
  bool was_cut = true;
  for (uint64_t cut = 1; was_cut; ++cut) {
    machine_.disk().faults().power_off_at = machine_.disk().platter().operations() + cut;
    pull("app:2");
    was_cut = !machine_.disk().platter().powered();
    power_cycle();
    ASSERT_LT(update(), kWholeBytes / 2) << cut;
  }
}

TEST(ChunkedTablesTest, RefusesInvalidTablesOfContents) {
  const auto read = [](const std::string& text) {
    StringSource source(text);
    TocReader toc(source, 100);
    LayerChunk chunk;
    Result<bool> more = true;
    while (more && *more)
      more = toc.next(chunk);
    return more && toc.tar_split_digest();
  };
  const std::string digest = R"("chunkDigest":")" + digest_of("") + "\"}";
  const std::string valid =
      join({R"({"version":1,"entries":[{"type":"dir"},)",
            R"({"type":"reg","size":9,"offset":10,"endOffset":99,"chunkSize":4,)", digest,
            R"(,{"type":"chunk","offset":50,"chunkOffset":4,)", digest, "]}"});
  ASSERT_TRUE(read(valid));
  const std::pair<std::string, std::string> changes[] = {{":1,", ":2,"},
                                                         {":9,", ":-9,"},
                                                         {":9,", ":3,"},
                                                         {":10,", ":-1,"},
                                                         {":99,", ":101,"},
                                                         {":50,", ":10,"},
                                                         {":4,", ":5,"},
                                                         {"\"chunk\"", "\"reg\""},
                                                         {"sha256", "sha512"},
                                                         {"dir", std::string(200'000, 'x')},
                                                         {"\"dir\"", std::string(100'000, '[')},
                                                         {"entries", std::string(5000, 'x')}};
  for (const auto& [from, to] : changes)
    EXPECT_FALSE(read(with_replaced(valid, from, to))) << to.substr(0, 20);
  for (size_t size = 0; size < valid.size(); ++size)
    EXPECT_FALSE(read(valid.substr(0, size))) << size;
}

TEST(ChunkSplitterTest, FindsRunsOfZerosAcrossItsBuffer) {
  for (const size_t start : {1u, 64511u, 64512u, 64513u, 65535u, 65536u}) {
    for (const size_t zeros : {1023u, 1024u, 70'000u}) {
      StringSource source(tar_entry("f", std::string(start, 'x') + std::string(zeros, '\0') + "y"));
      TarReader tar(source);
      TarEntry entry;
      ASSERT_TRUE(tar.next(entry));
      ChunkSplitter splitter(tar);
      splitter.begin_file();
      std::vector<uint64_t> ends;
      for (ChunkSplitter::Piece piece; splitter.next(piece).value();) {
        if (piece.ends_chunk) ends.push_back(piece.offset + piece.bytes.size());
      }
      EXPECT_EQ(ends.front(), zeros < 1024 ? entry.size : start);
      EXPECT_EQ(ends.back(), entry.size);
    }
  }
}

TEST(RangePartsTest, ReadsOnlyWhatWasAskedFor) {
  const auto read = [](const std::string& range, uint64_t offset) {
    StringSource body("\r\n--b\r\ncontent-RANGE: bytes " + range +
                      "/9999\r\nA: b\r\n\r\nabc\r\n--b--\r\n");
    std::string out(8, ' ');
    out.resize(RangeParts(body, "").read_at(offset, out.data(), out.size()).value());
    return out;
  };
  EXPECT_EQ(read("5-7", 6), "bc");
  for (const char* range : {"7-9", "3-5", "7-5", "6", "*", "0-18446744073709551615"})
    EXPECT_EQ(read(range, 6), "") << range;
  EXPECT_EQ(read("0-9998", 5000), "");
  EXPECT_EQ(read(std::string(5000, ' ') + "5-7", 6), "");
}

}  // namespace
}  // namespace coracle::node
