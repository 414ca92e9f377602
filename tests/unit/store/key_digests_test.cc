// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/key_digests.h"

#include "tests/unit/store/stored_state.h"

namespace coracle::store {
namespace {

struct DigestRanges : StoredState {
  // Adds the keys "1000" and so on, each with this suffix.
  void add_rows(int count, const std::string& suffix = "") {
    ASSERT_TRUE(writer->begin());
    for (int i = 0; i < count; ++i) {
      const std::string key = std::to_string(1000 + i) + suffix;
      ASSERT_TRUE(writer->put({key, "v"}));
      digests.on_created(key);
    }
    ASSERT_TRUE(writer->commit({}));
  }
  Result<> load() { return digests.load(slices, 1); }
  static KeyDigest digest_of(int first, int last) {
    KeyDigest digest;
    for (int key = first; key <= last; ++key)
      digest.add(std::to_string(key));
    return digest;
  }

  Memtable memtable;
  ReadSlices slices{machine.clock()};
  KeyDigests digests{*reader, memtable};
};

TEST_F(DigestRanges, TheTableIsReadAtAStartOnlyIfTheIndexDiffersFromTheRecordedKeys) {
  add_rows(100);
  ASSERT_TRUE(load());
  EXPECT_EQ(slices.reads(), 200u);
  const size_t bytes = digests.bytes();
  ASSERT_TRUE(writer->begin() && writer->commit({{}, {}, {}, digests.total().witness(1)}) &&
              load());
  EXPECT_EQ(slices.reads(), 300u);
  EXPECT_EQ(digests.total(), digest_of(1000, 1099));
  EXPECT_EQ(digests.bytes(), bytes);
}

TEST_F(DigestRanges, ALookupReadsOnlyItsOwnRangeWhetherItWasLoadedOrHasGrown) {
  ASSERT_TRUE(load());
  add_rows(96);
  ASSERT_TRUE(digests.confirm_absent("0"));
  const size_t bytes_of_three = digests.bytes();
  for (const bool is_loaded : {false, true}) {
    EXPECT_EQ(digests.total(), digest_of(1000, 1095));
    sql("UPDATE object SET key = '1040x' WHERE key = '1040'");
    EXPECT_TRUE(digests.confirm_absent("1010x") && digests.confirm_absent("1070x")) << is_loaded;
    EXPECT_FALSE(digests.confirm_absent("1040"));
    EXPECT_TRUE(digests.confirm("1070", "1081", digest_of(1071, 1080)));
    EXPECT_TRUE(digests.confirm("1010", "1081", digest_of(1011, 1080))) << "covered, so not read";
    sql("UPDATE object SET key = '1040' WHERE key = '1040x'");
    ASSERT_TRUE(load());
  }
  EXPECT_GT(digests.bytes(), bytes_of_three);
}

TEST_F(DigestRanges, LongKeysTakeBoundedMemoryAfterAnyKindOfRead) {
  add_rows(320, std::string(30'000, 'x'));
  KeyDigests listed = digests;
  ASSERT_TRUE(digests.confirm_absent("0") && listed.confirm("0", "1", {}));
  EXPECT_LE(std::max(digests.bytes(), listed.bytes()), KeyDigests::kBytesMax);
  ASSERT_TRUE(load());
  EXPECT_LE(digests.bytes(), KeyDigests::kBytesMax);
}

}  // namespace
}  // namespace coracle::store
