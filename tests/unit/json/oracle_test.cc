// SPDX-License-Identifier: GPL-2.0-or-later
// Upstream's serialised kinds: JSON and YAML of one object must be the same tree, and must read
// back.
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include <gtest/gtest.h>

#include "json/tree.h"

namespace coracle::json {
namespace {

std::string content(const std::filesystem::path& path) {
  std::string text;
  FILE* file = std::fopen(path.c_str(), "rb");
  if (file == nullptr) return text;
  char buffer[4096];
  for (size_t got; (got = std::fread(buffer, 1, sizeof buffer, file)) > 0;) {
    text.append(buffer, got);
  }
  std::fclose(file);
  return text;
}

TEST(Oracle, JsonAndYamlOfEveryKindAgree) {
  const char* folder = std::getenv("CORACLE_ORACLE");
  if (folder == nullptr) GTEST_SKIP() << "skipped: no oracle";
  const std::filesystem::path root = std::filesystem::path(folder) / "kubernetes/api-testdata";
  std::error_code error;
  if (!std::filesystem::is_directory(root, error)) GTEST_SKIP() << "skipped: no oracle";
  size_t compared = 0;
  for (const auto& entry : std::filesystem::directory_iterator(root, error)) {
    std::filesystem::path path = entry.path();
    if (path.extension() != ".json") continue;
    Tree json, yaml, again;
    auto from_json = json.parse(content(path));
    auto from_yaml = yaml.parse_yaml(content(path.replace_extension(".yaml")));
    ASSERT_TRUE(from_json) << path;
    ASSERT_TRUE(from_yaml) << path;
    EXPECT_TRUE(equal(*from_json, *from_yaml)) << path;
    auto read = again.parse_yaml(write_yaml(*from_json));
    ASSERT_TRUE(read) << path;
    EXPECT_TRUE(equal(*read, *from_json)) << path;
    EXPECT_EQ(write_pretty(*from_json), content(entry.path())) << path;
    EXPECT_EQ(write_yaml(*from_json), content(path)) << path;
    compared++;
  }
  EXPECT_GT(compared, 100u);
}

}  // namespace
}  // namespace coracle::json
