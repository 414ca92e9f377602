// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/head.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/limits.h"
#include "http/syntax.h"

namespace coracle::http {
namespace {

constexpr size_t kKeptBytesMax = 16 * 1024;  // of the buffer, between requests
constexpr std::string_view kLineEnd = "\r\n";

}  // namespace

bool HeadBuffer::refuse(int status, const char* why) {
  refusal_ = {status, why};
  return true;
}

bool HeadBuffer::add(std::string_view& input) {
  while (!input.empty() && !refusal_) {
    take_plain_run(input);
    const char c = input.front();
    input.remove_prefix(1);
    if (take(c)) return true;
  }
  return static_cast<bool>(refusal_);
}

// Leaves at least one byte to take(), which checks the limits.
void HeadBuffer::take_plain_run(std::string_view& input) {
  constexpr size_t kRunBytesMax = 256;
  if (!text_.empty() && text_.back() == '\r') return;
  const size_t most = std::min(input.size() - 1, kRunBytesMax);
  size_t run = 0;
  while (run < most && '\r' < static_cast<unsigned char>(input[run]))
    ++run;
  text_.append(input.data(), run);
  input.remove_prefix(run);
}

// True when the head is complete or refused.
bool HeadBuffer::take(char c) {
  const bool after_return = !text_.empty() && text_.back() == '\r';
  if (c == '\0') return refuse(400, "NUL in the request or response header");
  if (c == '\n' && !after_return) {
    if (line_ends_ == LineEnds::kStrict) return refuse(400, "bare LF");
    text_ += '\r';
  }
  if (c != '\n' && after_return) return refuse(400, "bare CR");
  text_ += c;
  if (start_line_end_ == 0 && text_.size() > limits::kRequestLineBytesMax) {
    return refuse(414, "request line too long: the limit is 1048576");
  }
  if (text_.size() > limits::kHeaderBytesMax)
    return refuse(431, "header too large: the limit is 1052672");
  if (c != '\n') return false;
  const bool empty_line = text_.size() - line_start_ == kLineEnd.size();
  line_start_ = text_.size();
  if (start_line_end_ == 0 && empty_line) {  // RFC 9112 2.2: one may precede the request line
    if (skipped_line_) return refuse(400, "empty request line");
    clear();
    skipped_line_ = true;
    return false;
  }
  if (start_line_end_ == 0) start_line_end_ = text_.size();
  return empty_line;
}

std::string_view HeadBuffer::start_line() const {
  return std::string_view(text_).substr(0, start_line_end_ - kLineEnd.size());
}

std::string_view HeadBuffer::field_lines() const {
  return std::string_view(text_).substr(start_line_end_,
                                        text_.size() - start_line_end_ - kLineEnd.size());
}

void HeadBuffer::clear() {
  if (text_.capacity() > kKeptBytesMax) std::string().swap(text_);
  text_.clear();
  start_line_end_ = line_start_ = 0;
  skipped_line_ = false;
  refusal_ = {};
}

Refusal parse_fields(std::string_view lines, std::vector<Header>& out) {
  while (!lines.empty()) {
    const size_t end = lines.find(kLineEnd);
    const std::string_view line = lines.substr(0, end);
    lines.remove_prefix(end + kLineEnd.size());
    if (line.front() == ' ' || line.front() == '\t') return {400, "folded header line"};
    const size_t colon = line.find(':');
    if (colon == line.npos) return {400, "header line without colon"};
    const std::string_view name = line.substr(0, colon);
    const std::string_view value = trim(line.substr(colon + 1));
    if (!is_token(name)) return {400, "malformed header name"};
    if (!is_field_value(value)) return {400, "control character in header value"};
    if (out.size() >= limits::kHeaderFieldsMax)
      return {431, "too many header lines: the limit is 1024"};
    out.push_back({lower_case(name), std::string(value)});
  }
  return {};
}

Refusal parse_response_fields(std::string_view lines, std::vector<Header>& out) {
  const auto take_line = [&lines] {
    const std::string_view line = lines.substr(0, lines.find(kLineEnd));
    lines.remove_prefix(line.size() + kLineEnd.size());
    return line;
  };
  while (!lines.empty()) {
    std::string field(take_line());
    while (lines.starts_with(' ') || lines.starts_with('\t')) {
      field.resize(field.find_last_not_of(" \t") + 1);
      field.append(" ").append(trim(take_line()));
    }
    const size_t colon = field.find(':');
    if (colon == 0 || (colon != std::string::npos && field.find(' ') < colon)) continue;
    if (const Refusal refusal = parse_fields(field.append(kLineEnd), out)) return refusal;
  }
  return {};
}

Refusal read_response_framing(std::vector<Header>& headers, Framing& out) {
  const auto first = std::ranges::find(headers, "content-length", &Header::name);
  if (first == headers.end()) return read_framing(headers, out);
  const Header length = *first;
  const bool is_chunked = std::ranges::count(headers, "transfer-encoding", &Header::name) > 0;
  bool has_length = is_chunked;
  std::erase_if(headers, [&](const Header& each) {
    return each.name == length.name && each.value == length.value &&
           std::exchange(has_length, true);
  });
  return read_framing(headers, out);
}

Refusal read_framing(const std::vector<Header>& headers, Framing& out) {
  for (const Header& each : headers) {
    if (each.name == "transfer-encoding") {
      if (out.chunked) return {400, "repeated transfer-encoding"};
      if (!is_same_ignoring_case(each.value, "chunked"))
        return {501, "transfer-encoding not supported"};
      out.chunked = true;
    }
    if (each.name == "content-length") {
      if (out.has_length) return {400, "repeated content-length"};
      // Nineteen digits fit 64 bits; a longer number is not a length of anything.
      const auto length = each.value.size() < 20 ? parse_unsigned(each.value) : std::nullopt;
      if (!length) return {400, "malformed content-length"};
      out.has_length = true;
      out.length = *length;
    }
  }
  if (out.chunked && out.has_length) return {400, "content-length with transfer-encoding"};
  return {};
}

Refusal refusal_of_target(const Error& why) {
  if (why.code != Code::kTooLarge) return {400, "malformed request target"};
  return {400, "a URL may have at most 1024 path segments and 33000 parameters"};
}

}  // namespace coracle::http
