// SPDX-License-Identifier: GPL-2.0-or-later
// Sets of field paths against sets of plain texts, and what differs between two objects.
#include <random>
#include <set>

#include <gtest/gtest.h>

#include "api/apply/apply.h"
#include "api/kind.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

using Paths = std::set<std::string>;

// Paths of up to three steps of a few letters, so that two sets have much in common.
Paths random_paths(std::minstd_rand& random) {
  Paths paths;
  for (size_t count = random() % 12; count > 0; --count) {
    std::string path;
    for (size_t steps = 1 + random() % 3; steps > 0; --steps)
      path += static_cast<char>('a' + random() % 4);
    paths.insert(path);
  }
  return paths;
}

FieldSet set_of(Arena& arena, const Paths& paths, const std::string& below = {}) {
  FieldSteps steps(arena, 4);
  for (const char letter : {'c', 'a', 'd', 'b'}) {
    const std::string path = below + letter;
    if (path.size() <= 3) steps.add(arena.copy({&letter, 1}), set_of(arena, paths, path));
  }
  return steps.set(paths.contains(below));
}

void list(const FieldSet& set, const std::string& path, Paths& paths) {
  if (set.member) paths.insert(path);
  for (const FieldStep& step : set.steps())
    list(step.below, path + std::string(step.element), paths);
}

Paths paths_of(const FieldSet& set) {
  Paths paths;
  list(set, {}, paths);
  return paths;
}

std::string text_of(const FieldSet& set) {
  json::Tree tree;
  write_fields(tree.make_object(), set);
  return json::write(tree.root());
}

TEST(FieldSet, IsASetOfPaths) {
  std::minstd_rand random(1);
  for (int round = 0; round < 300; ++round) {
    Arena arena;
    const Paths one = random_paths(random);
    const Paths other = random_paths(random);
    const FieldSet a = set_of(arena, one);
    const FieldSet b = set_of(arena, other);
    Paths both = one;
    both.insert(other.begin(), other.end());
    Paths left = one;
    for (const std::string& path : other)
      left.erase(path);
    ASSERT_EQ(paths_of(a), one);
    ASSERT_EQ(paths_of(unite(arena, a, b)), both);
    ASSERT_EQ(paths_of(subtract(arena, a, b)), left);
    ASSERT_EQ(a == b, one == other);
    ASSERT_EQ(a.has(b), both == one);
    ASSERT_EQ(subtract(arena, a, b).is(a), left == one);
    ASSERT_TRUE(subtract(arena, a, a).empty());
    json::Tree tree;
    ASSERT_TRUE(read_fields(arena, *tree.parse(text_of(a))) == a) << text_of(a);
  }
}

TEST(FieldSet, ReadsWhatOthersWroteInAnyOrder) {
  Arena arena;
  json::Tree tree;
  ASSERT_TRUE(tree.parse(R"({"f:b":{".":{}},"f:a":{"v:1":{},".":{}},"x":1})"));
  EXPECT_EQ(text_of(read_fields(arena, tree.root())),
            R"({"f:a":{".":{},"v:1":{}},"f:b":{},"x":{}})");
  EXPECT_TRUE(read_fields(arena, *tree.parse("{}")).empty());
}

struct Difference {
  std::string changed;
  std::string removed;
};

Difference difference(std::string_view before, std::string_view after) {
  Arena arena;
  const FieldType type = object_type(kPod);
  json::Tree old_tree;
  json::Tree tree;
  const json::Node old = *old_tree.parse(before);
  const json::Node object = *tree.parse(after);
  return {text_of(fields_changed(arena, type, object, old)),
          text_of(fields_removed(arena, type, object, old))};
}

TEST(FieldSet, OfADifferenceHasOnlyWhatDiffers) {
  const auto [changed, removed] = difference(
      R"({"metadata":{"name":"a","labels":{"x":"1","y":"1"}},"spec":{"containers":[{"name":"c","image":"i"},{"name":"d"}]}})",
      R"({"metadata":{"name":"b","labels":{"x":"2"}},"spec":{"containers":[{"name":"d"},{"name":"c","image":"j"}]}})");
  EXPECT_EQ(changed, R"({"f:metadata":{"f:labels":{"f:x":{}}},)"
                     R"("f:spec":{"f:containers":{"k:{\"name\":\"c\"}":{"f:image":{}}}}})");
  EXPECT_EQ(removed, R"({"f:metadata":{"f:labels":{"f:y":{}}}})");
}

// Variables may repeat. Who touches something else does not become their owner.
TEST(FieldSet, OfADifferenceHasNoRepeatedItemsThatStay) {
  const auto pod = [](std::string_view label) {
    return join({R"({"metadata":{"labels":{"x":")", label,
                 R"("}},"spec":{"containers":[{"name":"c","env":[)"
                 R"({"name":"E","value":"1"},{"name":"E","value":"2"}]}]}})"});
  };
  const auto [changed, removed] = difference(pod("1"), pod("2"));
  EXPECT_EQ(changed, R"({"f:metadata":{"f:labels":{"f:x":{}}}})");
  EXPECT_EQ(removed, "{}");
}

}  // namespace
}  // namespace coracle::api
