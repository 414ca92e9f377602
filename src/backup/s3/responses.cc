// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/s3/responses.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "http/syntax.h"

namespace coracle::backup {
namespace {

// The content of the next element of that name. `xml` continues after it.
std::optional<std::string_view> take_element(std::string_view& xml, std::string_view name) {
  const size_t open = xml.find(join({"<", name, ">"}));
  const size_t close = xml.find(join({"</", name, ">"}), open);
  if (close == std::string_view::npos) return std::nullopt;
  const std::string_view content = xml.substr(0, close).substr(open + name.size() + 2);
  xml.remove_prefix(close);
  return content;
}

std::string element_text(std::string_view xml, std::string_view name) {
  static constexpr std::pair<std::string_view, char> kEntities[] = {
      {"&amp;", '&'},   {"&lt;", '<'},  {"&gt;", '>'},  {"&quot;", '"'},
      {"&apos;", '\''}, {"&#34;", '"'}, {"&#39;", '\''}};
  std::string text;
  for (std::string_view rest = take_element(xml, name).value_or(""); !rest.empty();) {
    std::pair<std::string_view, char> next{rest.substr(0, 1), rest.front()};
    for (const auto& entity : kEntities) {
      if (rest.starts_with(entity.first)) next = entity;
    }
    text += next.second;
    rest.remove_prefix(next.first.size());
  }
  return text;
}

// Servers encode special characters of the folder differently, so its segments are only counted.
std::string relative_key(std::string key, size_t folder_depth) {
  for (; folder_depth > 0; --folder_depth)
    key.erase(0, std::min(key.find('/'), key.size()) + 1);
  return key;
}

// Servers repeat parts of the request in their messages.
std::string quotable_message(std::string text, const S3Credentials& credentials) {
  constexpr size_t kBytesMax = 300;
  for (const std::string& secret :
       {credentials.session_token, credentials.secret_key, credentials.access_key}) {
    constexpr size_t kShortestHidden = 4;
    for (size_t at = 0;
         secret.size() >= kShortestHidden && (at = text.find(secret, at)) != std::string::npos;
         at += 3)
      text.replace(at, secret.size(), "***");
  }
  text.resize(std::min(text.size(), kBytesMax));
  std::ranges::replace_if(
      text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

bool is_quotable(std::string_view word) {
  return word.size() <= 64 && http::is_token(word);
}

}  // namespace

Result<ObjectPage> parse_s3_listing(std::string_view xml, size_t folder_depth) {
  ObjectPage page;
  const bool has_more = element_text(xml, "IsTruncated") == "true";
  if (has_more) page.next = element_text(xml, "NextContinuationToken");
  if (!trim(xml).ends_with("</ListBucketResult>") || (has_more && page.next.empty()))
    return fail(Code::kCorrupt,
                "the response is not a complete S3 listing; check etcd-s3-endpoint");
  std::string_view rest = xml;
  while (const std::optional<std::string_view> object = take_element(rest, "Contents")) {
    page.objects.push_back({relative_key(element_text(*object, "Key"), folder_depth),
                            parse_unsigned(element_text(*object, "Size")),
                            parse_rfc3339(element_text(*object, "LastModified"))});
  }
  while (const std::optional<std::string_view> folder = take_element(xml, "CommonPrefixes"))
    page.objects.push_back({relative_key(element_text(*folder, "Prefix"), folder_depth)});
  return page;
}

Error s3_error(const http::ResponseHead& head,
               std::string_view xml,
               const S3Credentials& credentials) {
  const std::string code = element_text(xml, "Code");
  const std::string message = quotable_message(element_text(xml, "Message"), credentials);
  std::string region(head.header("x-amz-bucket-region"));
  if (region.empty()) region = element_text(xml, "Region");
  Error error = fail(Code::kConflict, "status " + std::to_string(head.status));
  if (is_quotable(code)) error.message.append(" ").append(code);
  if (!message.empty()) error.message += join({" (", message, ")"});
  if (head.status >= 500 || head.status == 408 || head.status == 429 ||
      has_word("RequestTimeout BadDigest", ' ', code)) {
    error.code = Code::kUnavailable;
  } else if (head.status == 404 && code != "NoSuchBucket") {
    error.code = Code::kNotFound;
  } else if (head.status == 401 || head.status == 403) {
    error.code = Code::kForbidden;
    error.message += "; check the S3 credentials and their permissions";
  } else if (is_quotable(region)) {
    error.message.append("; etcd-s3-region must be ").append(region);
  }
  return error;
}

}  // namespace coracle::backup
