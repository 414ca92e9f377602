// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/html_links.h"

#include <algorithm>
#include <utility>

namespace coracle::apiserver {
namespace {

constexpr size_t kWordBytesMax = 16;
constexpr std::string_view kLinks[] = {"action",     "background", "cite", "codebase", "data",
                                       "formaction", "href",       "icon", "longdesc", "manifest",
                                       "poster",     "profile",    "src",  "usemap"};

}  // namespace

void HtmlLinks::take(char c, std::string& out) {
  if (at_ == At::kLink) {  // a link to another host begins with two slashes
    word_ += c;
    if (prefix_.starts_with(word_) && word_ != prefix_) return;
    if (word_.front() == '/' && word_ != "//" && word_ != prefix_) out += prefix_;
    at_ = At::kTag;
    out += std::exchange(word_, {});
    if (c == quote_) quote_ = 0;
    return;
  }
  out += c;
  if (at_ == At::kText) {
    if (c == '<') at_ = At::kTag;
  } else if (quote_ != 0) {
    if (c == quote_) quote_ = 0;
  } else if (c == '"' || c == '\'') {
    quote_ = c;
    const bool links = at_ == At::kEquals && std::ranges::find(kLinks, word_) != std::end(kLinks);
    at_ = links ? At::kLink : At::kTag;
    word_.clear();
  } else if (c == '=') {
    at_ = At::kEquals;
  } else if (c == '>') {
    at_ = At::kText;
    word_.clear();
  } else if (c == ' ' || c == '\n' || c == '\t' || c == '\r') {
    if (at_ != At::kEquals) word_.clear();
  } else if (at_ == At::kEquals) {  // a value without quotes is left alone
    at_ = At::kTag;
    word_.clear();
  } else if (word_.size() < kWordBytesMax) {
    word_ += static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
  }
}

std::string HtmlLinks::rewrite(std::string_view html) {
  std::string out;
  out.reserve(html.size() + prefix_.size());
  for (const char c : html)
    take(c, out);
  return out;
}

std::string HtmlLinks::rest() {
  return at_ == At::kLink ? std::exchange(word_, {}) : std::string();
}

}  // namespace coracle::apiserver
