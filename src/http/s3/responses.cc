// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/s3/responses.h"

#include <optional>
#include <utility>

#include "base/bytes.h"
#include "http/syntax.h"

namespace coracle::http {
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

void add_listed_names(std::string_view xml,
                      std::string_view entry,
                      std::string_view field,
                      S3Page& page) {
  while (const std::optional<std::string_view> content = take_element(xml, entry)) {
    std::string key = element_text(*content, field);
    if (key.ends_with('/')) key.pop_back();
    page.names.push_back(key.substr(key.rfind('/') + 1));
  }
}

bool is_quotable(std::string_view word) {
  return word.size() <= 64 && is_token(word);
}

}  // namespace

Result<S3Page> parse_s3_listing(std::string_view xml) {
  S3Page page;
  const bool has_more = element_text(xml, "IsTruncated") == "true";
  if (has_more) page.next = element_text(xml, "NextContinuationToken");
  if (!trim(xml).ends_with("</ListBucketResult>") || (has_more && page.next.empty()))
    return fail(Code::kCorrupt,
                "the response is not a complete S3 listing; check etcd-s3-endpoint");
  add_listed_names(xml, "Contents", "Key", page);
  add_listed_names(xml, "CommonPrefixes", "Prefix", page);
  return page;
}

Error s3_error(const ResponseHead& head, std::string_view xml) {
  const std::string code = element_text(xml, "Code");
  const std::string_view region = head.header("x-amz-bucket-region");
  Error error = fail(Code::kConflict, "status " + std::to_string(head.status));
  if (is_quotable(code)) error.message.append(" ").append(code);
  if (head.status >= 500 || head.status == 408 || head.status == 429 || code == "RequestTimeout") {
    error.code = Code::kUnavailable;
  } else if (head.status == 404) {
    error.code = Code::kNotFound;
  } else if (head.status == 401 || head.status == 403) {
    error.code = Code::kForbidden;
    error.message += "; check the S3 credentials and their permissions";
  } else if (is_quotable(region)) {
    error.message.append("; etcd-s3-region must be ").append(region);
  }
  return error;
}

}  // namespace coracle::http
