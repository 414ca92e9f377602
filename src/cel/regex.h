// SPDX-License-Identifier: GPL-2.0-or-later
// Regular expressions as RE2 and Go read them, without back references: every search takes time
// linear in the text (Thompson's construction, run as Pike does).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace coracle::cel {

class Regex {
 public:
  static Result<Regex> compile(std::string_view pattern);

  // Go's Regexp.ReplaceAllString: $1, ${1}, $name and ${name} in `replacement` are groups.
  static Result<std::string> replace_all(std::string_view pattern,
                                         std::string_view text,
                                         std::string_view replacement);

  struct Match {
    size_t begin;
    size_t end;
  };
  // The leftmost match that begins at `from` or later. Takes from `steps`; below zero: it gave up.
  std::optional<Match> search(std::string_view text, size_t from, int64_t& steps) const;

 private:
  friend class RegexParser;
  enum class Op : uint8_t {
    kMatch,
    kRange,     // a character of x..y
    kCategory,  // of the set x (unicode.h); only inside a class
    kScript,    // of the script x; likewise
    kClass,     // one of the ranges and classes in the next x steps; y: in any case
    kOutside,   // none of them
    kSplit,     // goes on at +x and, if that fails, at +y
    kJump,      // +x
    kBegin,     // of the text
    kEnd,
    kLineBegin,
    kLineEnd,
    kBoundary,
    kNoBoundary,
    kSave,  // records the position in slot x; only in programs of replace_all()
  };
  struct Step {
    Op op;
    int32_t x;
    int32_t y;
  };
  class Threads;
  class Submatcher;

  static bool holds(Op op, std::string_view text, size_t at);  // an assertion
  bool takes(uint32_t place, uint32_t character) const;

  size_t size() const { return code_.size(); }
  const Step& operator[](size_t at) const { return code_[at]; }

  std::vector<Step> code_;
};

}  // namespace coracle::cel
