// SPDX-License-Identifier: GPL-2.0-or-later
// Texts as sequences of characters (code points).
#include <algorithm>

#include "base/bytes.h"
#include "cel/library.h"
#include "cel/regex.h"
#include "cel/regex_parser.h"
#include "cel/unicode.h"

namespace coracle::cel {
namespace {

constexpr size_t kNone = std::string_view::npos;

bool begins_character(char c) {
  return (static_cast<unsigned char>(c) & 0xC0) != 0x80;
}

// Where the character of this index begins; npos if the text is shorter.
size_t offset(std::string_view text, int64_t index) {
  if (index < 0) return kNone;
  size_t at = 0;
  for (; at < text.size(); ++at) {
    if (begins_character(text[at]) && index-- == 0) return at;
  }
  return index == 0 ? at : kNone;
}

Value out_of_range(Evaluation& evaluation, int64_t index) {
  return evaluation.fail({"index out of range: ", std::to_string(index)});
}

Value list_of(Evaluation& evaluation, const std::vector<std::string_view>& parts) {
  Value* items = evaluation.make(parts.size());
  if (items == nullptr) return error(kCostExceeded);
  for (size_t i = 0; i < parts.size(); ++i)
    items[i] = text(parts[i]);
  return list(items, parts.size());
}

// Cuts at most `most` - 1 times (any number if negative); without separator into characters.
std::vector<std::string_view> parts_of(std::string_view whole, std::string_view by, int64_t most) {
  std::vector<std::string_view> parts;
  if (most == 0) return parts;
  while (most < 0 || static_cast<int64_t>(parts.size()) + 1 < most) {
    const size_t at = by.empty() ? offset(whole, 1) : whole.find(by);
    if (at == kNone || (by.empty() && at >= whole.size())) break;
    parts.push_back(whole.substr(0, at));
    whole.remove_prefix(at + by.size());
  }
  if (!by.empty() || !whole.empty()) parts.push_back(whole);
  return parts;
}

}  // namespace

size_t characters(std::string_view text) {
  return static_cast<size_t>(std::count_if(text.begin(), text.end(), begins_character));
}

Value test_text(Evaluation&, const Value* arguments, char which) {
  const std::string_view whole = arguments[0].text();
  const std::string_view part = arguments[1].text();
  if (which == 's') return boolean(whole.starts_with(part));
  if (which == 'e') return boolean(whole.ends_with(part));
  return boolean(whole.find(part) != kNone);
}

// i: from the left, l: from the right; from a position on, if one is given
Value find_text(Evaluation& evaluation, const Value* arguments, char which) {
  const std::string_view whole = arguments[0].text();
  const std::string_view part = arguments[1].text();
  const bool left = which == 'i';
  size_t from = left ? 0 : kNone;
  if (arguments[2].type == Type::kInt) {
    if (part.empty()) return arguments[2];
    if (arguments[2].integer < 0) return out_of_range(evaluation, arguments[2].integer);
    from = offset(whole, arguments[2].integer);
    if (from >= whole.size()) return integer(-1);
  }
  const size_t at = left ? whole.find(part, from) : whole.rfind(part, from);
  if (at == kNone) return integer(-1);
  return integer(static_cast<int64_t>(characters(whole.substr(0, at))));
}

// A character, or the text from a position on, maybe up to another one
Value cut_text(Evaluation& evaluation, const Value* arguments, char which) {
  const std::string_view whole = arguments[0].text();
  const int64_t first = arguments[1].integer;
  const size_t from = offset(whole, first);
  if (from == kNone) return out_of_range(evaluation, first);
  const bool all = which != 'c' && arguments[2].type != Type::kInt;
  if (all || (which == 'c' && from == whole.size())) return text(whole.substr(from));
  const int64_t last = which == 'c' ? first + 1 : arguments[2].integer;
  const size_t to = offset(whole, last);
  if (to == kNone) return out_of_range(evaluation, last);
  if (to < from) return error("invalid substring range");
  return text(whole.substr(from, to - from));
}

namespace {

// Go's strings.TrimSpace
std::string_view trim_unicode_space(std::string_view text) {
  const uint32_t separators = named_categories("Z");
  std::string_view kept = text.substr(text.size());
  while (!text.empty()) {
    const char* const begin = text.data();
    const uint32_t c = take_character(text);
    if ((c >= '\t' && c <= '\r') || c == 0x85 || (category_bit(c) & separators) != 0) continue;
    kept = {kept.empty() ? begin : kept.data(), text.data()};
  }
  return kept;
}

}  // namespace

Value change_text(Evaluation& evaluation, const Value* arguments, char which) {
  const std::string_view whole = arguments[0].text();
  if (which == 't') return text(trim_unicode_space(whole));
  std::string out;
  if (which == 'q') {
    constexpr std::string_view kEscaped = "\a\b\f\n\r\t\v\\\"";
    out = '"';
    for (const char c : whole) {
      const size_t at = kEscaped.find(c);
      if (at != std::string_view::npos) out += '\\';
      out += at == std::string_view::npos ? c : "abfnrtv\\\""[at];
    }
    out += '"';
  } else if (which == 'r') {
    for (size_t end = whole.size(), at = end; at-- > 0;) {
      if (!begins_character(whole[at])) continue;
      out += whole.substr(at, end - at);
      end = at;
    }
  } else {
    out = whole;
    const char first = which == 'l' ? 'A' : 'a';
    for (char& c : out)
      c = c >= first && c <= first + 25 ? static_cast<char>(c ^ 0x20) : c;
  }
  return evaluation.keep(out);
}

Value replace_text(Evaluation& evaluation, const Value* arguments, char) {
  const int64_t times = arguments[3].type == Type::kInt ? arguments[3].integer : -1;
  const std::string_view whole = arguments[0].text();
  const std::string_view old = arguments[1].text();
  const std::string_view fresh = arguments[2].text();
  std::string out;
  size_t at = 0;
  for (int64_t done = 0; times < 0 || done < times; ++done) {
    size_t found = whole.find(old, at);
    if (old.empty()) found = at < whole.size() && done > 0 ? at + offset(whole.substr(at), 1) : at;
    if (found == kNone || out.size() > kMemoryBytesMax) break;
    out += whole.substr(at, found - at);
    out += fresh;
    at = found + old.size();
    if (old.empty() && at == whole.size()) break;
  }
  out += whole.substr(std::min(at, whole.size()));
  return evaluation.keep(out);
}

Value split_text(Evaluation& evaluation, const Value* arguments, char) {
  const int64_t most = arguments[2].type == Type::kInt ? arguments[2].integer : -1;
  return list_of(evaluation, parts_of(arguments[0].text(), arguments[1].text(), most));
}

Value join_texts(Evaluation& evaluation, const Value* arguments, char) {
  std::string out;
  Elements elements(evaluation, arguments[0]);
  while (elements.next() && !evaluation.exhausted()) {
    if (elements.value.type != Type::kString) return error(kNoOverload);
    if (elements.at() > 1 && arguments[1].type == Type::kString) out += arguments[1].text();
    out += elements.value.text();
    if (out.size() > kMemoryBytesMax) return error(kCostExceeded);
  }
  return evaluation.keep(out);
}

// m: whether it matches, f: the first match, a: all of them or so many
Value match_text(Evaluation& evaluation, const Value* arguments, char which) {
  const std::string_view whole = arguments[0].text();
  const Result<Regex> regex = Regex::compile(arguments[1].text());
  if (!regex) return evaluation.fail({regex.error().message});
  evaluation.charge(arguments[1].size / 4 * (whole.size() / 10 + 1));
  int64_t most = arguments[2].type == Type::kInt ? arguments[2].integer : which == 'a' ? -1 : 1;
  std::vector<std::string_view> found;
  size_t last_end = kNone;
  for (size_t from = 0; most != 0 && from <= whole.size();) {
    int64_t steps = kPatternStepsMax;
    const auto match = regex->search(whole, from, steps);
    if (steps < 0) return error(kCostExceeded);
    if (!match) break;
    if (match->end != last_end) {  // an empty match directly after another one does not count
      found.push_back(whole.substr(match->begin, match->end - match->begin));
      if (most > 0) --most;
    }
    last_end = match->end;
    from = match->end + (match->end == match->begin ? 1 : 0);
    while (from < whole.size() && !begins_character(whole[from]))
      ++from;
  }
  if (which == 'm') return boolean(!found.empty());
  if (which == 'f') return text(found.empty() ? std::string_view("") : found.front());
  return list_of(evaluation, found);
}

}  // namespace coracle::cel
