// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/skim.h"

#include <algorithm>
#include <cstddef>
#include <cstring>

namespace coracle::api {
namespace {

// The end of the array whose content begins at `at`, if two searches can prove it; else null. The
// first `]` ends it if no `[` comes before, and if the last quote before cannot open a string.
const char* find_flat_array_end(const char* at, const char* end) {
  const std::string_view rest(at, end);
  const std::string_view content = rest.substr(0, rest.find(']'));
  if (content.size() == rest.size() || content.find('[') != std::string_view::npos) return nullptr;
  const size_t quote = content.rfind('"');
  constexpr std::string_view kBeforeOpeningOrEscaped = ":,{\\";
  const bool is_outside =
      quote == std::string_view::npos ||
      (quote > 0 && kBeforeOpeningOrEscaped.find(content[quote - 1]) == std::string_view::npos);
  return is_outside ? at + content.size() : nullptr;
}

// Not before `stop` if there is none. Escapes have a loop of their own, so that the address of a
// byte does not depend on the value of the one before it.
const char* find_closing_quote(const char* at, const char* stop) {
  for (;; at += 2) {
    while (at < stop && *at != '"' && *at != '\\')
      ++at;
    if (at >= stop || *at == '"') return at;
  }
}

}  // namespace

bool Skimmer::take(std::string_view literal) {
  if (!rest().starts_with(literal)) return false;
  at_ += literal.size();
  return true;
}

bool Skimmer::take_string(std::string_view& content) {
  if (!take('"')) return false;
  const char* const begin = text_.data() + at_;
  const char* const end = text_.data() + text_.size();
  const char* at = begin;
  while (at != end && (at = static_cast<const char*>(
                           std::memchr(at, '"', static_cast<size_t>(end - at)))) != nullptr) {
    const char* before = at;  // the quote ends it behind an even number of backslashes
    while (before != begin && before[-1] == '\\')
      --before;
    if ((at - before) % 2 == 0) {
      content = {begin, static_cast<size_t>(at - begin)};
      at_ += content.size() + 1;
      return true;
    }
    ++at;
  }
  return false;
}

// Most strings are short: memchr takes over only for the long ones.
bool Skimmer::skip_value() {
  constexpr std::ptrdiff_t kShortStringMax = 32;
  if (at_ >= text_.size()) return false;
  std::string_view ignored;
  const char first = text_[at_];
  if (first == '"') return take_string(ignored);
  if (first == '}' || first == ']') return false;
  if (first != '{' && first != '[') {
    skip_literal();
    return true;
  }
  const char* const end = text_.data() + text_.size();
  size_t depth = 0;
  for (const char* at = text_.data() + at_; at < end;) {
    const char c = *at++;
    if (c == '"') {
      const char* const quote = at - 1;
      const char* const stop = at + std::min(kShortStringMax, end - at - 1);
      at = find_closing_quote(at, stop);
      if (at < stop) {
        ++at;
        continue;
      }
      at_ = static_cast<size_t>(quote - text_.data());
      if (!take_string(ignored)) return false;
      at = text_.data() + at_;
    } else if (c == '{') {
      ++depth;
    } else if (c == '[') {
      ++depth;
      if (const char* last = find_flat_array_end(at, end)) at = last;
    } else if ((c == '}' || c == ']') && --depth == 0) {
      at_ = static_cast<size_t>(at - text_.data());
      return true;
    }
  }
  return false;
}

bool Skimmer::enter(std::string_view member) {
  if (!take('{')) return false;
  std::string_view key;
  do {
    if (!take_string(key) || !take(':')) return false;
    if (key == member) return true;
  } while (skip_value() && take(','));
  return false;
}

std::string_view Skimmer::take_value() {
  const size_t begin = at_;
  return skip_value() ? text_.substr(begin, at_ - begin) : std::string_view();
}

void Skimmer::skip_literal() {  // number, true, false, null
  while (at_ < text_.size() && text_[at_] != ',' && text_[at_] != '}' && text_[at_] != ']')
    at_++;
}

std::string_view skim_value(std::string_view text, std::initializer_list<std::string_view> path) {
  Skimmer skimmer(text);
  for (const std::string_view member : path) {
    if (!skimmer.enter(member)) return {};
  }
  return skimmer.take_value();
}

std::string_view skim(std::string_view text, std::initializer_list<std::string_view> path) {
  const std::string_view value = skim_value(text, path);
  return value.starts_with('"') ? value.substr(1, value.size() - 2) : std::string_view();
}

}  // namespace coracle::api
