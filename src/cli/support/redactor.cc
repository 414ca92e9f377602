// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/support/redactor.h"

#include <algorithm>

#include "base/bytes.h"
#include "pki/join_token.h"

namespace coracle::cli {

namespace {

constexpr std::string_view kRedacted = "REDACTED";
// Shorter values, such as "true" and "8080", occur in every log by chance.
constexpr size_t kSearchedBytesMin = 6;
// Those of Secrets are still searched for as whole words, from this length on.
constexpr size_t kSearchedWordBytesMin = 3;
// Messages cut long values, so a beginning of this length counts as the value.
constexpr size_t kSearchedPrefixBytes = 16;

// All strings below these members are removed.
constexpr std::string_view kOpaqueMembers =
    "annotations binaryData caBundle options parameters volumeAttributes";
constexpr std::string_view kSearchedMembers = "args command data mountOptions";
// These Events quote a command and its output.
constexpr std::string_view kQuotingReasons =
    "Unhealthy ProbeWarning FailedPostStartHook FailedPreStopHook";

bool is_alphanumeric(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool is_token_character(char c) {
  return is_alphanumeric(c) || c == '.' || c == '-' || c == '_';
}

// Of the JWT, join token or PEM block that `text` begins with; or 0.
size_t credential_length(std::string_view text) {
  if (text.starts_with("-----BEGIN")) return std::min(text.find("-----END"), text.size());
  const std::string_view word(text.begin(), std::ranges::find_if_not(text, is_token_character));
  const bool is_token = word.size() > 20 && (word.starts_with("eyJ") || word.starts_with("C1.") ||
                                             pki::parse_join_token(word));
  return is_token ? word.size() : 0;
}

// Removes what looks like a credential, and the user and query of each URL.
std::string without_credentials(std::string_view text) {
  std::string out;
  bool is_in_url = false;
  while (!text.empty()) {
    constexpr std::string_view kUrlEnd = " \t\n\"'";
    size_t length = out.empty() || !is_token_character(out.back()) ? credential_length(text) : 0;
    if (kUrlEnd.find(text.front()) != std::string_view::npos) is_in_url = false;
    if (out.ends_with("://")) {
      is_in_url = true;
      const size_t at = text.substr(0, text.find_first_of(" \n/")).rfind('@');
      if (at != std::string_view::npos) length = at;
    }
    if (is_in_url && out.ends_with('?'))
      length = std::min(text.find_first_of(kUrlEnd), text.size());
    out += length > 0 ? kRedacted : text.substr(0, 1);
    text.remove_prefix(std::max<size_t>(length, 1));
  }
  return out;
}

void replace_string(json::Node node, std::string_view text) {
  json::Tree tree;
  if (node.string() != text) node.replace_with(tree.detached_array().append(text));
}

}  // namespace

void Redactor::remove_values(std::string_view resource, json::Node object) {
  resource_ = resource;
  object["metadata"].remove("managedFields");
  if (resource == "events" && has_word(kQuotingReasons, ' ', object["reason"].string())) {
    const std::string_view message = object["message"].string();
    object.set("message", join({message.substr(0, message.find_first_of(":([")), ": ", kRedacted}));
  }
  visit({}, object, Treatment::kKeep);
}

void Redactor::visit(json::Node parent, json::Node node, Treatment treatment) {
  const std::string_view key = node.key();
  if (resource_ == "nodes" && parent.key() == "annotations" && key.starts_with("coracle.io/"))
    treatment = Treatment::kKeep;
  // A name with a value is a variable, a header or an option.
  const bool is_searched =
      has_word(kSearchedMembers, ' ', key) || (key == "value" && parent["name"]);
  const bool is_program_text = (parent.key() == "terminated" && key == "message") ||
                               (parent.key() == "httpGet" && key == "path");
  if (treatment == Treatment::kKeep && (is_program_text || has_word(kOpaqueMembers, ' ', key)))
    treatment = Treatment::kRemove;
  if (treatment == Treatment::kKeep && is_searched) treatment = Treatment::kRemoveAndSearch;
  for (const json::Node child : node)
    visit(node, child, treatment);
  if (!node.is_string()) return;
  if (treatment == Treatment::kKeep)
    return replace_string(node, without_credentials(node.string()));
  // The other fields of a join token are words such as "server".
  const bool is_token_detail = parent["token-secret"] && key != "token-secret";
  if (treatment == Treatment::kRemoveAndSearch && !is_token_detail) {
    remember(node.string());
    if (resource_ == "secrets") remember_secret(from_base64(node.string()).value_or(""));
  }
  replace_string(node, kRedacted);
}

// Line by line, and also as the log quotes it.
void Redactor::remember(std::string_view value) {
  for (const std::string_view whole_line : split(value, '\n')) {
    const std::string_view line = trim(whole_line);
    if (line.size() < kSearchedBytesMin) continue;
    std::string quoted;
    for (const char c : line)
      quoted.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
    for (const std::string_view each : {line, std::string_view(quoted)})
      values_[std::string(each.substr(0, kSearchedBytesMin))].emplace(each);
  }
}

void Redactor::remember_secret(std::string_view value) {
  remember(value);
  const std::string_view word = trim(value);
  if (word.size() >= kSearchedWordBytesMin && word.size() < kSearchedBytesMin) words_.emplace(word);
}

size_t Redactor::word_length(std::string_view text) const {
  for (size_t length = std::min(text.size(), kSearchedBytesMin - 1);
       length >= kSearchedWordBytesMin; --length) {
    const bool ends_word = length == text.size() || !is_alphanumeric(text[length]);
    if (ends_word && words_.contains(text.substr(0, length))) return length;
  }
  return 0;
}

size_t Redactor::match_length(std::string_view text) const {
  const auto found = values_.find(text.substr(0, kSearchedBytesMin));
  if (found == values_.end()) return 0;
  size_t longest = 0;
  for (const std::string& value : found->second) {
    const auto common = static_cast<size_t>(std::ranges::mismatch(text, value).in1 - text.begin());
    if (common >= std::min(value.size(), kSearchedPrefixBytes)) longest = std::max(longest, common);
  }
  return longest;
}

// Every position is tried, because two values can overlap.
std::string Redactor::scrub(std::string_view raw) const {
  const std::string text = without_credentials(raw);
  std::string out;
  size_t hidden_until = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const std::string_view rest = std::string_view(text).substr(at);
    const bool begins_word = at == 0 || !is_alphanumeric(text[at - 1]);
    const size_t length = std::max(match_length(rest), begins_word ? word_length(rest) : 0);
    if (at >= hidden_until) out += length > 0 ? kRedacted : std::string_view(&text[at], 1);
    hidden_until = std::max(hidden_until, at + length);
  }
  return out;
}

void Redactor::scrub_messages(json::Node object) const {
  for (const json::Node child : object) {
    if (child.is_string() && has_word("message error reason", ' ', child.key()))
      replace_string(child, scrub(child.string()));
    scrub_messages(child);
  }
}

}  // namespace coracle::cli
