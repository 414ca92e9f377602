// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/skim.h"

#include <random>

#include <gtest/gtest.h>

#include "api/apply/unmanaged.h"
#include "json/tree.h"

namespace coracle::api {
namespace {

// Its strings consist of the characters that mean something outside of one.
std::string random_json(std::minstd_rand& random, int depth) {
  const auto some_string = [&random] {
    constexpr std::string_view kCharacters = "[]{}\",:\\a";
    std::string raw(random() % 8 == 0 ? 28 + random() % 10 : random() % 4, 'a');
    for (char& c : raw)
      c = kCharacters[random() % kCharacters.size()];
    std::string quoted;
    json::write_string(quoted, raw);
    return quoted;
  };
  const auto type = random() % (depth == 0 ? 2 : 5);
  if (type < 2) return type == 0 ? some_string() : "12";
  std::string text = type == 2 ? "{" : "[";
  for (auto left = random() % 4; left > 0; --left) {
    if (text.size() > 1) text += ',';
    if (type == 2) text += some_string() + ":";
    text += random_json(random, depth - 1);
  }
  return text + (type == 2 ? "}" : "]");
}

TEST(Skimmer, FindsTheEndOfAnyValueAndOfNoTruncatedOne) {
  std::minstd_rand random(1);
  for (int round = 0; round < 20'000; ++round) {
    const std::string value = random_json(random, 3);
    const std::string text = R"({"a":)" + value + R"(,"b":["]"]})";
    ASSERT_EQ(skim_value(text, {"a"}), value);
    ASSERT_EQ(skim_value(text, {"b"}), R"(["]"])") << text;
    if (value == "12") continue;
    const std::string truncated = value.substr(0, random() % value.size());
    ASSERT_FALSE(Skimmer(truncated).skip_value()) << truncated;
  }
}

TEST(Unmanaged, LeavesOutOnlyTheManagedFieldsOfTheMetadata) {
  json::Tree tree;
  const std::string_view plain =
      R"({"metadata":{"name":"a","uid":"u"},"spec":{"managedFields":[1]}})";
  EXPECT_EQ(json::write(parse_unmanaged(plain, tree)), plain);
  const std::string_view managed =
      R"({"metadata":{"name":"a","managedFields":[{"manager":"]"}],"uid":"u"},"spec":{"managedFields":[1]}})";
  EXPECT_EQ(json::write(parse_unmanaged(managed, tree)), plain);
}

}  // namespace
}  // namespace coracle::api
