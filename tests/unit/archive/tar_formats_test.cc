// SPDX-License-Identifier: GPL-2.0-or-later
// The header formats of POSIX and GNU tar, and the compression around them.
#include "tests/unit/archive/tar_formats.h"

#include <gtest/gtest.h>

#include "archive/decompress.h"
#include "archive/tar.h"

namespace coracle::node {
namespace {

using namespace std::string_literals;

// Returns three bytes at a time, as a slow connection may.
class SlowSource final : public ByteSource {
 public:
  explicit SlowSource(std::string_view bytes) : rest_(bytes) {}
  Result<size_t> read(char* out, size_t bytes) override {
    const size_t count = rest_.copy(out, std::min<size_t>(bytes, 3));
    rest_.remove_prefix(count);
    return count;
  }

 private:
  std::string_view rest_;
};

// The first entry of `tested`. The entries around it must be unaffected.
TarEntry read_between_others(const std::string& tested) {
  const std::string archive = tar_entry("first", "1") + tested + tar_entry("last", "2");
  SlowSource source(archive);
  TarReader tar(source);
  TarEntry entry;
  EXPECT_TRUE(*tar.next(entry) && *tar.next(entry));
  TarEntry result = entry;
  EXPECT_TRUE(*tar.next(entry));
  EXPECT_EQ(entry.name, "last");
  EXPECT_EQ(entry.offset, archive.size() - 512);
  char content[2];
  EXPECT_EQ(*tar.read(content, 2), 1u);
  EXPECT_EQ(*tar.read(content, 2), 0u);
  EXPECT_FALSE(*tar.next(entry));
  return result;
}

std::string tar_refusal(const std::string& archive) {
  SlowSource source(archive);
  TarEntry entry;
  const Result<bool> read = TarReader(source).next(entry);
  return read ? "accepted" : read.error().message;
}

std::string padded_block(std::string text) {
  text.resize(512);
  return text;
}

TEST(TarFormats, EachPaxRecordOverridesItsOwnField) {
  const std::string file =
      with_header_bytes(tar_entry("f", "abc", '0', "l"), 108, "0000001\0000000002"s);
  const char* const cases[][2] = {{"comment=7 path=", "f l 3 1:2 1000000000"},
                                  {"path=7", "7 l 3 1:2 1000000000"},
                                  {"linkpath=7", "f 7 3 1:2 1000000000"},
                                  {"size=7", "f l 7 1:2 1000000000"},
                                  {"uid=7", "f l 3 7:2 1000000000"},
                                  {"gid=7", "f l 3 1:7 1000000000"},
                                  {"mtime=7.25", "f l 3 1:2 7250"},
                                  {"mtime=7.x", "f l 3 1:2 1000000000"},
                                  {"mtime=-7.25", "f l 3 1:2 -7250"}};
  for (const auto& [records, expected] : cases) {
    const TarEntry entry = read_between_others(pax_header(records) + file);
    EXPECT_EQ(join({entry.name, " ", entry.link, " ", std::to_string(entry.size), " ",
                    std::to_string(entry.uid), ":", std::to_string(entry.gid), " ",
                    std::to_string(entry.modified.ns / 1'000'000)}),
              expected);
    EXPECT_TRUE(entry.attributes.empty());
  }
  EXPECT_EQ(read_between_others(pax_header("SCHILY.xattr.user.a=") + file).attributes,
            (port::Attributes{{"user.a", ""}}));
}

TEST(TarFormats, ReadsTheVariantsOfOtherWriters) {
  const std::string file = tar_entry("f", "abc");
  const std::string prefixed = with_header_bytes(file, 345, "dir");
  EXPECT_EQ(read_between_others(prefixed).name, "dir/f");
  EXPECT_EQ(read_between_others(with_header_bytes(prefixed, 257, "\0"s)).name, "f");
  for (const std::string& ignored :
       {tar_entry("g", "comment", 'g'), tar_entry("label", "", 'V'), tar_entry("x", "\0\0"s, 'x')})
    EXPECT_EQ(read_between_others(ignored + file).name, "f");
  EXPECT_EQ(read_between_others(tar_entry("k", "long\0"s, 'K') + tar_entry("s", "", '2')).link,
            "long");
  EXPECT_EQ(read_between_others(with_header_bytes(file, 108, "\x80\0\0\0\1\2\3\4"s)).uid,
            0x01020304u);
  EXPECT_EQ(read_between_others(with_header_bytes(file, 108, std::string(8, '\xff'))).uid, 0u);
  // With signed bytes, 0xE9 and 0x7D add up to 'f'.
  EXPECT_EQ(read_between_others("\xe9\x7d" + file.substr(2)).name, "\xe9\x7d");
  const TarEntry old_directory =
      read_between_others(with_header_bytes(tar_entry("d/", ""), 134, "7"));
  EXPECT_EQ(old_directory.type, TarType::kDirectory);
  EXPECT_TRUE(old_directory.extents.empty());
  EXPECT_EQ(tar_refusal(with_header_bytes(file, 124, "1")), "accepted");
}

TEST(TarFormats, AllFourSparseFormatsGiveTheSameExtents) {
  std::string gnu = with_header_bytes(tar_entry("f", "abc", 'S'), 386, "00000000001 00000000002 ");
  gnu = with_header_bytes(gnu, 482, "\00100000000011");
  gnu.insert(512, padded_block("00000000005 00000000001 "));
  for (const std::string& format :
       {gnu,
        pax_header("GNU.sparse.size=9 GNU.sparse.offset=1 GNU.sparse.numbytes=2 "
                   "GNU.sparse.offset=5 GNU.sparse.numbytes=1") +
            tar_entry("f", "abc"),
        pax_header("GNU.sparse.size=9 GNU.sparse.map=1,2,5,1") + tar_entry("f", "abc"),
        pax_header("GNU.sparse.major=1 GNU.sparse.name=f GNU.sparse.realsize=9 GNU.sparse.map=7") +
            tar_entry("other", padded_block("2\n1\n2\n5\n1\n") + "abc")}) {
    const TarEntry entry = read_between_others(format);
    std::vector<uint64_t> numbers{entry.size};
    for (const TarExtent& extent : entry.extents)
      numbers.insert(numbers.end(), {extent.offset, extent.size});
    EXPECT_EQ(entry.name, "f");
    EXPECT_EQ(numbers, (std::vector<uint64_t>{9, 1, 2, 5, 1}));
  }
}

TEST(TarFormats, RefusesSparseMapsThatDoNotDescribeTheContent) {
  const std::string in_content = pax_header("GNU.sparse.major=1 GNU.sparse.realsize=9");
  std::vector<std::string> archives{
      with_header_bytes(tar_entry("f", "", 'S'), 483, "9"), in_content + tar_entry("f", ""),
      in_content + tar_entry("f", std::string(1024, '0') + padded_block("\n"))};
  for (const char* map : {"1,2,2,1", "7,3", "1,2", "x,3", "18446744073709551615,3"})
    archives.push_back(pax_header("GNU.sparse.size=9 GNU.sparse.map="s + map) +
                       tar_entry("f", "abc"));
  for (const std::string& archive : archives)
    EXPECT_EQ(tar_refusal(archive), "malformed sparse map in tar");
}

TEST(TarFormats, RefusesMalformedHeaders) {
  const std::string file = tar_entry("f", "");
  for (const std::string& size : {"8"s, "\x80\1"s + std::string(10, '\0'),
                                  "\x81"s + std::string(11, '\0'), "\xc0"s + std::string(11, '\0')})
    EXPECT_EQ(tar_refusal(with_header_bytes(file, 124, size)), "tar header with malformed numbers");
  for (const char* record : {"99 a=b\n", "0 a=b\n", "6 a=bc", "6 abc\n"})
    EXPECT_EQ(tar_refusal(tar_entry("x", record, 'x') + file), "malformed PAX header");
  EXPECT_EQ(tar_refusal(tar_entry("f", "", 'Z')), "tar entry of unknown type: f");
  EXPECT_EQ(tar_refusal(with_header_bytes(tar_entry("x", "", 'x'), 127, "1")),
            "tar header too large");
  EXPECT_EQ(tar_refusal(pax_header("size=1099511627777") + file), "tar entry out of bounds");
  EXPECT_EQ(tar_refusal(pax_header("path=a").substr(0, 515)), "unexpected end of archive");
}

TEST(TarFormats, ANameThatIsTooLongIsRefusedAndNotTruncated) {
  for (const char flag : {'L', 'K'})
    EXPECT_EQ(tar_refusal(tar_entry("l", std::string(4097, 'a'), flag) + tar_entry("f", "")),
              "tar entry out of bounds");
}

TEST(TarFormats, TruncatedContentIsAnErrorAndNotTheEndOfTheFile) {
  const std::string archive = tar_entry("f", "abc").substr(0, 512);
  SlowSource source(archive);
  TarReader tar(source);
  TarEntry entry;
  ASSERT_TRUE(*tar.next(entry));
  char byte = 0;
  EXPECT_FALSE(tar.read(&byte, 1));
}

TEST(Decompress, RecognizesFormatsAndDamageInShortReads) {
  const std::string cases[][2] = {
      {gzip("abc") + gzip("d"), "abcd"},
      {*from_hex("28b52ffd2003190000616263"), "abc"},
      {gzip("abc") + "garbage", "gzip data is damaged"},
      {*from_hex("28b52ffd2003070000616263"), "zstd data cannot be read"},
      {*from_hex("28b52ffd009019000061"), "the zstd window is above 128 MiB"},
      {*from_hex("04224d18"), "lz4 compression is not supported"}};
  for (const auto& [bytes, expected] : cases) {
    SlowSource source(bytes);
    DecompressedSource plain(source);
    const Result<std::string> text = read_whole(plain, 100);
    EXPECT_EQ(text ? *text : text.error().message.substr(0, expected.size()), expected);
  }
}

}  // namespace
}  // namespace coracle::node
