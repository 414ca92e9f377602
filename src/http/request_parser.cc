// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/request_parser.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/limits.h"
#include "http/syntax.h"

namespace coracle::http {
namespace {

bool is_host(std::string_view value) {
  return std::ranges::none_of(value, [](char c) {
    return static_cast<unsigned char>(c) <= 0x20 ||
           std::string_view("/?#@\\,").find(c) != std::string_view::npos;
  });
}

bool is_version(std::string_view text) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return text.size() == 8 && text.substr(0, 5) == "HTTP/" && is_digit(text[5]) && text[6] == '.' &&
         is_digit(text[7]);
}

// RFC 9112 3.2.2: a server must accept "http://host/path". No route depends on the host.
std::string origin_form(std::string_view target) {
  const size_t separator = target.starts_with('/') ? std::string_view::npos : target.find("://");
  if (separator == std::string_view::npos ||
      !has_word("http https", ' ', lower_case(target.substr(0, separator))))
    return std::string(target);
  const std::string_view rest = target.substr(separator + 3);
  const std::string_view host = rest.substr(0, rest.find_first_of("/?"));
  if (host.empty() || !is_host(host)) return std::string(target);
  const std::string_view path = rest.substr(host.size());
  return join({path.starts_with('/') ? "" : "/", path});
}

}  // namespace

RequestParser::Phase RequestParser::feed_head(std::string_view& input) {
  if (phase_ != Phase::kHead || !head_.add(input)) return phase_;
  if (head_.refusal()) return refuse(head_.refusal());
  if (const Refusal refusal = read_head()) return refuse(refusal);
  return phase_ = !framing_.chunked && framing_.length == 0 ? Phase::kDone : Phase::kBody;
}

RequestParser::Phase RequestParser::feed(std::string_view& input) {
  if (feed_head(input) != Phase::kBody) return phase_;
  return framing_.chunked ? feed_chunked(input) : feed_sized(input);
}

void RequestParser::restart() {
  head_bytes_ = 0;
  phase_ = Phase::kHead;
  head_.clear();
  static_cast<void>(std::exchange(request_, {}));  // An assignment would keep the buffers.
  framing_ = {};
  chunks_ = {};
  keeps_alive_ = true;
  http10_ = wants_continue_ = false;
}

RequestParser::Phase RequestParser::refuse(Refusal refusal) {
  refusal_ = refusal;
  return phase_ = Phase::kRefused;
}

Refusal RequestParser::read_head() {
  if (const Refusal refusal = read_request_line(head_.start_line())) return refusal;
  if (const Refusal refusal = parse_fields(head_.field_lines(), request_.headers)) return refusal;
  head_bytes_ = head_.size();
  head_.clear();
  if (const Refusal refusal = read_framing(request_.headers, framing_)) return refusal;
  if (http10_ && framing_.chunked) return {400, "transfer-encoding in HTTP/1.0"};
  if (framing_.length > limits::kBodyBytesMax) return {413, "limit is 3145728"};
  return read_connection_fields();
}

// method SP request-target SP HTTP-version
Refusal RequestParser::read_request_line(std::string_view line) {
  if (std::ranges::count(line, ' ') != 2) return {400, "malformed request line"};
  const std::vector<std::string_view> words = split(line, ' ');
  if (!is_version(words[2])) return {400, "malformed request line"};
  const MethodKind kind = method_kind(words[0]);
  if (kind == MethodKind::kMalformed) return {400, "malformed method"};
  if (words[2] != "HTTP/1.1" && words[2] != "HTTP/1.0")
    return {505, "unsupported HTTP version; use HTTP/1.1"};
  if (kind == MethodKind::kUnknown) return {501, "method not implemented"};
  auto target = parse_target(origin_form(words[1]));
  if (!target) return refusal_of_target(target.error());
  request_.method = words[0];
  request_.path = std::move(target->path);
  request_.query = std::move(target->query);
  http10_ = words[2] == "HTTP/1.0";
  keeps_alive_ = !http10_;
  return {};
}

Refusal RequestParser::read_connection_fields() {
  size_t hosts = 0;
  for (const Header& each : request_.headers) {
    if (each.name == "host") {
      hosts++;
      if (!is_host(each.value)) return {400, "malformed host"};
    }
    if (each.name == "connection" && lists(each.value, "close")) keeps_alive_ = false;
    if (each.name == "expect") {
      if (!is_same_ignoring_case(each.value, "100-continue"))
        return {417, "unsupported Expect header; only 100-continue is supported"};
      wants_continue_ = !http10_ && (framing_.chunked || framing_.length > 0);
    }
  }
  if (hosts > 1 || (hosts == 0 && !http10_ && syntax_ == Syntax::kStrict))
    return {400, "one host header is required"};
  return {};
}

RequestParser::Phase RequestParser::feed_sized(std::string_view& input) {
  const size_t taken =
      std::min(static_cast<size_t>(framing_.length) - request_.body.size(), input.size());
  // What is on its way is worth one allocation: doubling would hold it twice over.
  if (request_.body.size() + taken > request_.body.capacity())
    request_.body.reserve(static_cast<size_t>(framing_.length));
  request_.body.append(input.substr(0, taken));
  input.remove_prefix(taken);
  if (taken > 0) wants_continue_ = false;
  if (request_.body.size() == framing_.length) phase_ = Phase::kDone;
  return phase_;
}

RequestParser::Phase RequestParser::feed_chunked(std::string_view& input) {
  if (!input.empty()) wants_continue_ = false;
  std::string_view data;
  for (;;) {
    const ChunkedDecoder::Step step = chunks_.next(input, data);
    if (step == ChunkedDecoder::Step::kMore) return phase_;
    if (step == ChunkedDecoder::Step::kEnd) return phase_ = Phase::kDone;
    if (step == ChunkedDecoder::Step::kBad) return refuse({400, "malformed chunk"});
    if (request_.body.size() + data.size() > limits::kBodyBytesMax)
      return refuse({413, "limit is 3145728"});
    request_.body.append(data);
  }
}

}  // namespace coracle::http
