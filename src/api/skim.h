// SPDX-License-Identifier: GPL-2.0-or-later
// Reads stored text, which is compact JSON (no white space outside strings), without building
// anything. Never leaves the text.
#pragma once

#include <initializer_list>
#include <string_view>

namespace coracle::api {

class Skimmer {
 public:
  explicit Skimmer(std::string_view text) : text_(text) {}

  bool take(std::string_view literal);
  bool take(char c) {
    if (at_ == text_.size() || text_[at_] != c) return false;
    ++at_;
    return true;
  }
  bool take_string(std::string_view& content);  // raw, escapes untouched
  bool skip_value();
  bool enter(std::string_view member);  // of the object that begins here: up to its value
  std::string_view take_value();        // its text
  std::string_view rest() const { return text_.substr(at_); }

 private:
  void skip_literal();

  std::string_view text_;
  size_t at_ = 0;
};

// The text of the value at a path; empty if there is none.
std::string_view skim_value(std::string_view text, std::initializer_list<std::string_view> path);
// The word at a path such as {"status", "phase"}; empty if there is none. For what needs no
// escapes.
std::string_view skim(std::string_view text, std::initializer_list<std::string_view> path);

}  // namespace coracle::api
