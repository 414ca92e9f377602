// SPDX-License-Identifier: GPL-2.0-or-later
// The links of a page that is served beneath another path than it knows: those that begin with a
// slash get that path in front (apimachinery pkg/util/proxy Transport). A page in pieces is fine.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace coracle::apiserver {

class HtmlLinks {
 public:
  explicit HtmlLinks(std::string_view prefix) : prefix_(prefix) {}  // which outlives this
  std::string rewrite(std::string_view html);
  std::string rest();  // what a page that is cut off still has

 private:
  enum class At : uint8_t { kText, kTag, kEquals, kLink };
  void take(char c, std::string& out);

  std::string_view prefix_;
  At at_ = At::kText;
  char quote_ = 0;  // of the value that the tag is in
  std::string
      word_;  // of an attribute; in a link, what may still turn out to begin with the prefix
};

}  // namespace coracle::apiserver
