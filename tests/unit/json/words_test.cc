// SPDX-License-Identifier: GPL-2.0-or-later
// Strings are read and written eight bytes at a time; where a byte stands must not matter.
#include <gtest/gtest.h>

#include "base/bytes.h"
#include "json/tree.h"

namespace coracle::json {
namespace {

std::string in_quotes(std::string_view text) {
  std::string out;
  write_string(out, text);
  return out;
}

TEST(Words, EveryByteIsWrittenAsItIsAlone) {
  for (int byte = 0; byte < 256; ++byte) {
    const std::string one(1, static_cast<char>(byte));
    const std::string alone = in_quotes(one);
    const std::string_view escape = std::string_view(alone).substr(1, alone.size() - 2);
    for (size_t before = 0; before < 18; ++before) {
      for (const size_t behind : {0u, 1u, 3u, 4u, 9u}) {
        const std::string head(before, '!');
        const std::string tail(behind, ' ');
        ASSERT_EQ(in_quotes(join({head, one, tail})), join({"\"", head, escape, tail, "\""}));
      }
    }
  }
}

TEST(Words, EveryAsciiByteIsReadOrRefusedAtEveryPosition) {
  Tree tree;
  for (int byte = 1; byte < 128; ++byte) {
    for (size_t before = 0; before < 18; ++before) {
      const std::string text = std::string(before, '#') + static_cast<char>(byte) + " \u00e4]";
      const Result<Node> escaped = tree.parse(in_quotes(text));
      ASSERT_TRUE(escaped);
      EXPECT_EQ(escaped->string(), text);
      const bool plain = byte >= ' ' && byte != '"' && byte != '\\';
      EXPECT_EQ(tree.parse(join({"\"", text, "\""})).has_value(), plain) << byte;
      EXPECT_FALSE(tree.parse(join({"\"", std::string(before, '#')}))) << "unterminated";
    }
  }
}

}  // namespace
}  // namespace coracle::json
