// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/pack.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::store {
namespace {

std::string pod(std::string_view name) {
  return join({R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":")", name,
               R"(","namespace":"default","uid":"afcafcd1-d0b5-4b32-8c72-680c0522cdd0",)",
               R"("creationTimestamp":"2026-12-18T16:54:16Z","labels":{"app":"web"}},"spec":{)",
               R"("containers":[{"name":"web","image":"example.com/shop/web:1.4.2"}],)",
               R"("restartPolicy":"Always","terminationGracePeriodSeconds":30}})"});
}

TEST(Pack, KeepsATextInLessRoom) {
  for (const char* name : {"web-0", "", "\xff\x01"}) {
    std::string text = pack(pod(name));
    ASSERT_TRUE(is_packed(text));
    EXPECT_LT(text.size(), pod(name).size() * 2 / 5);
    ASSERT_TRUE(unpack(text));
    EXPECT_EQ(text, pod(name));
  }
}

TEST(Pack, LeavesWhatDoesNotPay) {
  EXPECT_EQ(pack(""), "");
  EXPECT_EQ(pack("{}"), "");
  EXPECT_EQ(pack(std::string(40 * 1024, ' ')), "") << "the loop must not wait for it";
  std::string noise;
  for (uint32_t i = 0; noise.size() < 1024; ++i)
    put_u32(noise, crc32c(std::to_string(i)));
  EXPECT_EQ(pack(noise), "");
  EXPECT_FALSE(is_packed(pod("a")));
}

// What was packed is on disks: neither the form nor the phrases may ever change.
TEST(Pack, ReadsWhatWasPackedBefore) {
  std::optional<std::string> text = from_hex(
      "024901da0eed40729f9dbce59906990975d91c9c2e7a6f8ba2a462e81028e108d129739c42e02e04d83962fc71"
      "096dd5a09ca1e7501c4b98e59850ccede96d82bd4dc56d7193bd89ca398d56aa4334ebab82c9d7ab83501f3871"
      "bdc63adf19bd2b40");
  ASSERT_TRUE(text);
  ASSERT_TRUE(unpack(*text));
  EXPECT_EQ(*text, pod("web-0"));
}

TEST(Pack, RefusesDamage) {
  const std::string packed = pack(pod("a"));
  for (size_t bytes = 0; bytes < packed.size(); ++bytes) {
    std::string text = packed.substr(0, bytes);
    EXPECT_FALSE(unpack(text)) << bytes;
  }
  for (size_t at = 0; at < 3; ++at) {
    std::string text = packed;
    text[at] = static_cast<char>(text[at] ^ 0x40);
    EXPECT_FALSE(unpack(text)) << at;
  }
}

TEST(Pack, KeepsEveryByteAndEveryLength) {
  std::string text = pod("a");
  for (int byte = 0; byte < 256; ++byte)
    text += join({"ABCdef", std::string(static_cast<size_t>(byte / 3), static_cast<char>(byte))});
  for (size_t cut = 0; cut < 400; ++cut) {
    const std::string part = text.substr(0, text.size() - cut);
    std::string packed = pack(part);
    ASSERT_LT(packed.size(), part.size() / 7);
    ASSERT_TRUE(unpack(packed)) << cut;
    ASSERT_EQ(packed, part) << cut;
  }
}

// The last bytes are read one by one, and a list uses one buffer for all its rows.
TEST(Pack, UnpacksEveryEndIntoAUsedBuffer) {
  const std::string text = pod("a") + "9f1505b5985c2be0 ZQ-ax;" + pod("b").substr(0, 40) + "c6db2b";
  std::string buffer(1000, '#');
  for (size_t size = pod("a").size(); size <= text.size(); ++size) {
    ASSERT_TRUE(unpack(pack(text.substr(0, size)), buffer)) << size;
    ASSERT_EQ(buffer, text.substr(0, size));
  }
}

// Rows and records have a checksum; still nothing that stands in them may lead astray.
TEST(Pack, SurvivesAnyBytes) {
  const std::string packed = pack(pod("a"));
  for (uint32_t i = 0; i < 100'000; ++i) {
    std::string text = packed;
    const uint32_t random = crc32c(std::to_string(i));
    text[1 + random % (text.size() - 1)] = static_cast<char>(random >> 16);
    text[1 + (random >> 8) % (text.size() - 1)] = static_cast<char>(random >> 24);
    static_cast<void>(unpack(text));
  }
}

TEST(Pack, ARepetitionOfUnknownTextTakesAFewBytes) {
  std::string text;
  for (uint32_t i = 1; i <= 60; ++i)
    text += std::to_string(i * 2654435761u % 100'000);
  const std::string plain(300, 'x');
  EXPECT_LE(pack(plain + text + text).size(), pack(plain + text).size() + 8);
  EXPECT_LT(pack(plain).size(), 16u);
}

}  // namespace
}  // namespace coracle::store
