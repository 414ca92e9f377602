// SPDX-License-Identifier: GPL-2.0-or-later
// Patterns to steps. Jumps are relative, so that what is repeated is copied and what is optional
// moves by one. Only for Regex::compile.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cel/regex.h"

namespace coracle::cel {

uint32_t take_character(std::string_view& text);  // regex.cc; not of an empty text

class RegexParser {
 public:
  RegexParser(std::string_view pattern, Regex& regex) : rest_(pattern), regex_(regex) {}
  Result<> parse();
  // Before parse(): makes groups record their positions, and appends the name of each to `names`.
  void capture_groups(std::vector<std::string_view>& names) { group_names_ = &names; }

 private:
  using Op = Regex::Op;
  struct Flags {
    bool fold = false;     // i
    bool lines = false;    // m
    bool dot_all = false;  // s
    bool lazy = false;     // U
  };
  struct Repeat {
    int least = 1;
    int most = 1;  // -1: any
  };

  void alternatives();
  void sequence();
  bool atom();   // false: only flags were set
  bool group();  // likewise
  void escape();
  void bracket();
  void class_item();
  void class_range(uint32_t from);
  void repeat(size_t from, Repeat times, bool lazy);
  bool quantifier(Repeat& times);
  int number();
  uint32_t character();  // possibly escaped
  uint32_t hexadecimal();
  uint32_t octal();
  // Each adds a class and takes its text off, if there is one.
  bool escaped_class();  // d, D, p{L}: behind a backslash
  bool posix_class();    // [:alpha:], [:^alpha:]
  bool named_class(std::string_view name, bool negated);
  bool quoted(size_t& last);  // behind \Q; where its last character begins, if it has one

  void add(Op op, int32_t x = 0, int32_t y = 0) { insert(end(), op, x, y); }
  void add_character(uint32_t character);
  void add_range(uint32_t from, uint32_t to);
  void end_class(size_t first, bool negated);  // of the ranges from `first` on
  void insert(size_t at, Op op, int32_t x, int32_t y);
  size_t end() const { return regex_.size(); }
  void complain(std::string_view what);
  bool accept(std::string_view text);
  uint32_t take();

  std::string_view rest_;
  Regex& regex_;
  std::vector<std::string_view>* group_names_ = nullptr;
  Flags flags_;
  int depth_ = 0;
  std::string wrong_;
};

}  // namespace coracle::cel
