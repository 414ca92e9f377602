// SPDX-License-Identifier: GPL-2.0-or-later
#include "cel/regex_parser.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "cel/bounds.h"
#include "cel/lexer.h"
#include "cel/unicode.h"

namespace coracle::cel {
namespace {

constexpr uint32_t kLast = 0x10FFFF;
constexpr int kGroupsMax = 1000;  // inside each other

// Names, then pairs of first and last characters.
struct Named {
  std::string_view name;
  std::string_view ranges;
};
constexpr Named kNamed[] = {
    {"\\d", "09"},         {"\\w", "09AZ__az"},
    {"\\s", "\t\n\f\r  "}, {"alnum", "09AZaz"},
    {"alpha", "AZaz"},     {"ascii", {"\0\x7f", 2}},
    {"blank", "\t\t  "},   {"cntrl", {"\0\x1f\x7f\x7f", 4}},
    {"digit", "09"},       {"graph", "!~"},
    {"lower", "az"},       {"print", " ~"},
    {"punct", "!/:@[`{~"}, {"space", "\t\r  "},
    {"upper", "AZ"},       {"word", "09AZ__az"},
    {"xdigit", "09AFaf"},
};

}  // namespace

Result<Regex> Regex::compile(std::string_view pattern) {
  Regex regex;
  TRY(RegexParser(pattern, regex).parse());
  return regex;
}

Result<> RegexParser::parse() {
  const std::string_view whole = rest_;
  alternatives();
  if (wrong_.empty() && !rest_.empty()) complain("unexpected )");
  if (!wrong_.empty())
    return fail(Code::kBadRequest, join({"error parsing regexp: ", wrong_, ": `", whole, "`"}));
  add(Op::kMatch);
  return {};
}

void RegexParser::complain(std::string_view what) {
  if (wrong_.empty()) wrong_ = what;
  rest_ = {};
}

bool RegexParser::accept(std::string_view text) {
  if (!rest_.starts_with(text)) return false;
  rest_.remove_prefix(text.size());
  return true;
}

uint32_t RegexParser::take() {
  if (!rest_.empty()) return take_character(rest_);
  complain("unexpected end of pattern");
  return 0;
}

void RegexParser::insert(size_t at, Op op, int32_t x, int32_t y) {
  if (end() >= kPatternCodeMax) return complain("expression too large");
  const Regex::Step step{op, x, y};
  regex_.code_.insert(regex_.code_.begin() + static_cast<ptrdiff_t>(at), step);
}

void RegexParser::alternatives() {
  if (++depth_ > kGroupsMax) complain("expression nests too deeply");
  const Flags before = flags_;
  // Each alternative but the last ends with a jump; they are chained by x until the end is known.
  int32_t last = -1;
  while (true) {
    const size_t from = end();
    sequence();
    if (!accept("|")) break;
    insert(from, Op::kSplit, 1, static_cast<int32_t>(end() - from) + 2);
    add(Op::kJump, last);
    last = static_cast<int32_t>(end()) - 1;
  }
  while (last >= 0 && wrong_.empty()) {
    auto& jump = const_cast<Regex::Step&>(regex_[static_cast<size_t>(last)]);
    const int32_t before_it = jump.x;
    jump.x = static_cast<int32_t>(end()) - last;
    last = before_it;
  }
  flags_ = before;
  --depth_;
}

void RegexParser::sequence() {
  constexpr size_t kNoAtom = SIZE_MAX;
  size_t from = kNoAtom;
  while (!rest_.empty() && rest_.front() != '|' && rest_.front() != ')') {
    // What is no atom, as (?i) and \Q\E, leaves the one before it to be repeated.
    const size_t before = std::exchange(from, end());
    const bool quotes = accept("\\Q");
    const bool is_atom = quotes ? quoted(from) : atom();
    if (!is_atom) from = before;
    Repeat times;
    if (!quantifier(times)) continue;
    if (from == kNoAtom) return complain("missing argument to repetition operator");
    const bool lazy = accept("?") != flags_.lazy;
    repeat(from, times, lazy);
    if (quantifier(times)) complain("invalid nested repetition operator");
  }
}

int RegexParser::number() {
  int value = -1;
  if (rest_.size() > 1 && rest_[0] == '0' && is_digit(rest_[1])) return value;
  while (!rest_.empty() && is_digit(rest_.front())) {
    value = std::min(std::max(value, 0) * 10 + (rest_.front() - '0'), kRepeatMax + 1);
    rest_.remove_prefix(1);
  }
  return value;
}

bool RegexParser::quantifier(Repeat& times) {
  if (accept("*")) return times = {0, -1}, true;
  if (accept("+")) return times = {1, -1}, true;
  if (accept("?")) return times = {0, 1}, true;
  const std::string_view before = rest_;
  if (!accept("{")) return false;
  times.least = number();
  times.most = accept(",") ? number() : times.least;
  if (times.least < 0 || !accept("}")) {  // a brace that means itself
    rest_ = before;
    return false;
  }
  if (times.least > kRepeatMax || times.most > kRepeatMax ||
      (times.most >= 0 && times.most < times.least))
    complain("invalid repeat count");
  return true;
}

void RegexParser::repeat(size_t from, Repeat times, bool lazy) {
  const std::vector<Regex::Step> body(regex_.code_.begin() + static_cast<ptrdiff_t>(from),
                                      regex_.code_.end());
  const auto size = static_cast<int32_t>(end() - from);
  if ((end() - from) * static_cast<size_t>(std::max(times.least, times.most) + 1) > kPatternCodeMax)
    return complain("expression too large");
  const auto split = [&](int32_t into, int32_t past) {
    add(Op::kSplit, lazy ? past : into, lazy ? into : past);
  };
  regex_.code_.resize(from);
  for (int i = 0; i < times.least; ++i)
    regex_.code_.insert(regex_.code_.end(), body.begin(), body.end());
  // x* is (x+)?: a plain loop would prefer the wrong branch if x matches the empty text.
  const bool any = times.most < 0 && times.least == 0;
  for (int left = any ? 1 : times.most - times.least; left > 0; --left) {
    split(1, left * (size + 1) + (any ? 1 : 0));
    regex_.code_.insert(regex_.code_.end(), body.begin(), body.end());
  }
  if (times.most < 0) split(-size, 1);
}

bool RegexParser::atom() {
  const size_t first = end();
  if (Repeat times; quantifier(times)) {
    complain("missing argument to repetition operator");
  } else if (accept("(")) {
    return group();
  } else if (accept("[")) {
    bracket();
  } else if (accept("\\")) {
    escape();
  } else if (accept("^")) {
    add(flags_.lines ? Op::kLineBegin : Op::kBegin);
  } else if (accept("$")) {
    add(flags_.lines ? Op::kLineEnd : Op::kEnd);
  } else if (accept(".")) {
    if (!flags_.dot_all) add_range('\n', '\n');
    end_class(first, true);
  } else {
    add_character(take());
  }
  return true;
}

bool RegexParser::quoted(size_t& last) {
  const size_t first = end();
  while (!rest_.empty() && !accept("\\E")) {
    last = end();
    add_character(take());
  }
  return end() > first;
}

bool RegexParser::group() {
  const Flags before = flags_;
  bool captures = group_names_ != nullptr;
  std::string_view name;
  if (accept("?")) {
    if (accept("P<") || accept("<")) {
      const size_t end = rest_.find('>');
      name = rest_.substr(0, end);
      if (end == std::string_view::npos || end == 0 || !std::ranges::all_of(name, is_name_char))
        return complain("invalid named capture"), true;
      rest_.remove_prefix(end + 1);
    } else {
      captures = false;
      bool on = true;
      for (uint32_t flag = take(); flag != ':'; flag = take()) {
        if (flag == ')') return false;  // for the rest of the group around it
        if (flag == '-' && on && !rest_.starts_with(':') && !rest_.starts_with(')'))
          on = false;
        else if (flag == 'i')
          flags_.fold = on;
        else if (flag == 'm')
          flags_.lines = on;
        else if (flag == 's')
          flags_.dot_all = on;
        else if (flag == 'U')
          flags_.lazy = on;
        else
          return complain("invalid or unsupported Perl syntax"), true;
      }
    }
  }
  const int32_t slot = captures ? static_cast<int32_t>(2 * group_names_->size()) : 0;
  if (captures) {
    group_names_->push_back(name);
    add(Op::kSave, slot);
  }
  alternatives();
  if (captures) add(Op::kSave, slot + 1);
  if (!accept(")")) complain("missing closing )");
  flags_ = before;
  return true;
}

bool RegexParser::named_class(std::string_view name, bool negated) {
  const Named* const found = std::ranges::find(kNamed, name, &Named::name);
  if (found == std::end(kNamed)) return false;
  const size_t first = end();
  for (std::string_view ranges = found->ranges; !ranges.empty(); ranges.remove_prefix(2))
    add_range(static_cast<unsigned char>(ranges[0]), static_cast<unsigned char>(ranges[1]));
  end_class(first, negated);
  return true;
}

bool RegexParser::escaped_class() {
  const char letter = rest_.empty() ? '\0' : rest_.front();
  const char lower[] = {'\\', static_cast<char>(letter | 0x20)};
  bool negated = letter != lower[1];
  if (named_class({lower, 2}, negated)) return take(), true;
  if (!accept("p") && !accept("P")) return false;
  const bool braces = accept("{");
  if (braces && accept("^")) negated = !negated;
  const std::string_view name = rest_.substr(0, braces ? rest_.find('}') : 1);
  rest_.remove_prefix(name.size());
  const size_t first = end();
  if (const uint32_t categories = named_categories(name); categories != 0)
    add(Op::kCategory, static_cast<int32_t>(categories));
  else if (const std::optional<uint32_t> script = named_script(name); script)
    add(Op::kScript, static_cast<int32_t>(*script));
  else if (loose_name(name) == "ascii")
    add_range(0, 0x7F);
  if (end() == first || (braces && !accept("}"))) complain("invalid character class range");
  end_class(first, negated);
  return true;
}

bool RegexParser::posix_class() {
  const size_t close = rest_.starts_with("[:") ? rest_.find(":]", 2) : std::string_view::npos;
  if (close == std::string_view::npos) return false;
  std::string_view name = rest_.substr(2, close - 2);
  rest_.remove_prefix(close + 2);
  const bool negated = name.starts_with('^');
  if (negated) name.remove_prefix(1);
  if (name.starts_with('\\') || !named_class(name, negated))
    complain("invalid character class range");
  return true;
}

void RegexParser::escape() {
  if (escaped_class()) return;
  if (accept("A")) return add(Op::kBegin);
  if (accept("z")) return add(Op::kEnd);
  if (accept("b")) return add(Op::kBoundary);
  if (accept("B")) return add(Op::kNoBoundary);
  add_character(character());
}

uint32_t RegexParser::hexadecimal() {
  const bool braces = accept("{");
  uint32_t value = 0;
  size_t count = 0;
  for (; !rest_.empty() && digit_value(rest_.front()) < 16 && (braces || count < 2); ++count) {
    if (value > kLast) break;
    value = value << 4 | static_cast<uint32_t>(digit_value(rest_.front()));
    rest_.remove_prefix(1);
  }
  if (value > kLast || (braces ? !accept("}") || count == 0 : count != 2))
    complain("invalid escape sequence");
  return value;
}

// Up to three digits. A single one other than 0 would be a back reference.
uint32_t RegexParser::octal() {
  uint32_t value = 0;
  size_t count = 0;
  for (; count < 3 && !rest_.empty() && digit_value(rest_.front()) < 8; ++count)
    value = value * 8 + (take() - '0');
  if (count == 1 && value != 0) complain("invalid escape sequence");
  return value;
}

// Behind a backslash.
uint32_t RegexParser::character() {
  if (!rest_.empty() && digit_value(rest_.front()) < 8) return octal();
  if (accept("x")) return hexadecimal();
  const uint32_t next = take();
  constexpr std::string_view kNames = "aftnrv";
  const size_t at = next < 0x80 ? kNames.find(static_cast<char>(next)) : std::string_view::npos;
  if (at != std::string_view::npos) return static_cast<uint32_t>("\a\f\t\n\r\v"[at]);
  if (next >= 0x80 || (next != '_' && is_name_char(static_cast<char>(next))))
    complain("invalid or unsupported escape sequence");
  return next;
}

void RegexParser::bracket() {
  const size_t first = end();
  const bool negated = accept("^");
  bool empty = true;
  while (wrong_.empty() && (empty || !accept("]"))) {
    empty = false;
    class_item();
  }
  end_class(first, negated);
}

void RegexParser::class_item() {
  if (posix_class()) return;
  if (accept("\\")) {
    if (escaped_class()) return;
    return class_range(character());
  }
  class_range(take());
}

// From a character that was read, up to another one if a dash follows.
void RegexParser::class_range(uint32_t from) {
  uint32_t to = from;
  if (rest_.size() > 1 && rest_.front() == '-' && rest_[1] != ']') {
    rest_.remove_prefix(1);
    to = accept("\\") ? character() : take();
  }
  if (rest_.empty()) return complain("missing closing ]");
  if (to < from) return complain("invalid character class range");
  add_range(from, to);
}

void RegexParser::add_range(uint32_t from, uint32_t to) {
  add(Op::kRange, static_cast<int32_t>(from), static_cast<int32_t>(to));
}

void RegexParser::end_class(size_t first, bool negated) {
  insert(first, negated ? Op::kOutside : Op::kClass, static_cast<int32_t>(end() - first),
         flags_.fold ? 1 : 0);
}

void RegexParser::add_character(uint32_t character) {
  const size_t first = end();
  add_range(character, character);
  if (flags_.fold) end_class(first, false);
}

}  // namespace coracle::cel
