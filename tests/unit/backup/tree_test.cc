// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/tree.h"

#include <gtest/gtest.h>

#include "port/sim/world.h"
#include "tests/unit/archive/string_source.h"

namespace coracle::backup {
namespace {

Result<TreeNode> only_node(std::string text) {
  port_sim::World world(1);
  node::StringSource source(std::move(text));
  TreeReader reader(source, {world.machine().disk(), "/"});
  TreeNode first;
  TreeNode second;
  if (!TRY(reader.next(first)) || TRY(reader.next(second))) return fail(Code::kInternal, "not one");
  return first;
}

TEST(ResticTree, NamesLinksAndAttributesHoldAnyBytes) {
  for (const std::string text :
       {"a \"b\" \\x41", "line\nbreak\x7f", "\xc3\xa4\xf0\x9f\x98\x80", "\xff\xfe"}) {
    TreeNode node;
    node.type = node::TarType::kSymlink;
    node.name = node.link = text;
    node.mode = 07654;
    node.attributes = {{"user." + text, std::string("\0\xff", 2)}};
    const TreeNode read = only_node(tree_with_one_node(node)).value();
    EXPECT_EQ(read.name, text);
    EXPECT_EQ(read.link, text);
    EXPECT_EQ(read.mode, node.mode);
    EXPECT_EQ(read.attributes, node.attributes);
  }
}

TEST(ResticTree, ANameCannotLeaveItsDirectory) {
  const auto with_name = [](std::string_view name) {
    return only_node(join({R"({"nodes":[{"type":"file","name":")", name, R"("}]})"}));
  };
  EXPECT_EQ(with_name(R"(\\u00e4\ud83d\ude00)")->name, "\xc3\xa4\xf0\x9f\x98\x80");
  for (const char* name :
       {"", ".", "..", "a/b", R"(a\\x2fb)", R"(a\u0000b)", R"(\\x2e\\x2e)", R"(a\\)"})
    EXPECT_FALSE(with_name(name)) << name;
}

TEST(ResticTree, EveryTruncationIsAnError) {
  TreeNode node;
  node.name = "file";
  const std::string whole = tree_with_one_node(node);
  ASSERT_TRUE(only_node(whole));
  for (size_t size = 0; size + 1 < whole.size(); ++size)
    EXPECT_EQ(only_node(whole.substr(0, size)).error().code, Code::kCorrupt) << size;
}

}  // namespace
}  // namespace coracle::backup
