// SPDX-License-Identifier: GPL-2.0-or-later
// No field of a Pod is accepted and ignored. Each field below PodSpec is refused by its name, or
// tests/golden/pod_fields.txt names the test of its effect. That test must exist, and use the field
// outside its comments. Whether it asserts the effect is for the reviewer of a new line to check.
#include <fstream>
#include <iterator>
#include <map>
#include <set>

#include <gtest/gtest.h>

#include "api/kinds/checks.h"
#include "api/kinds/core/pod_template.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

std::string file_below_tests(std::string_view path) {
  std::ifstream in(join({"tests/", path}));
  return {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
}

std::string without_comments(std::string_view text) {
  std::string code;
  for (const std::string_view line : split(text, '\n')) {
    if (!trim(line).starts_with('#') && !trim(line).starts_with("//")) code += join({line, "\n"});
  }
  return code;
}

bool uses_word(std::string_view text, std::string_view word) {
  const auto is_letter = [text](size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  for (size_t at = text.find(word); at != std::string_view::npos; at = text.find(word, at + 1)) {
    if (!is_letter(at - 1) && !is_letter(at + word.size())) return true;
  }
  return false;
}

class PodSpecWalk {
 public:
  PodSpecWalk() {
    const std::string table = file_below_tests("golden/pod_fields.txt");
    for (const std::string_view line : split(table, '\n')) {
      if (line.empty() || line[0] == '#') continue;
      const std::vector<std::string_view> words = split(line, ' ');
      for (size_t i = 2; i < words.size(); ++i)
        tests_[join({words[0], ".", words[i]})] = words[1];
    }
  }

  void walk(const Message& message) {
    if (!seen_.insert(&message).second) return;
    const std::string_view full = message.definition;
    std::string_view type = full.substr(full.rfind('.') + 1);
    if (type == "EphemeralContainer") type = "Container";
    for (const Field& field : message.fields) {
      const std::string name = join({type, ".", field.name});
      if (is_refused(field, name)) continue;
      const bool is_whole = tests_.contains(name + "*");
      const std::string key = is_whole ? name + "*" : name;
      used_.insert(key);
      if (!tests_.contains(key))
        ADD_FAILURE() << name << " is neither refused nor has a test";
      else if (!uses_word(without_comments(file_below_tests(tests_[key])), field.name))
        ADD_FAILURE() << "tests/" << tests_[key] << " is missing or does not use " << name;
      if (field.message != nullptr && !is_whole) walk(*field.message);
    }
  }

  void expect_no_stale_rows() const {
    EXPECT_GT(used_.size(), 200u);
    for (const auto& [name, test] : tests_)
      EXPECT_TRUE(used_.contains(name)) << name << " is refused, or no field of a Pod";
  }

 private:
  static bool is_refused(const Field& field, const std::string& name) {
    if (field.check != not_yet) return false;
    json::Tree tree;
    Errors errors;
    field.check(tree.make_object(), name, errors);
    EXPECT_TRUE(uses_word(errors.to_error("Pod", "p").message, name));
    return true;
  }

  std::map<std::string, std::string> tests_;  // by "Type.field"
  std::set<std::string> used_;
  std::set<const Message*> seen_;
};

TEST(PodSpecFields, EachIsTestedOrRefusedByName) {
  PodSpecWalk fields;
  fields.walk(kPodSpec);
  fields.expect_no_stale_rows();
}

}  // namespace
}  // namespace coracle::api
