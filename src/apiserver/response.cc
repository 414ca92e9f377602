// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/response.h"

#include "api/protobuf/protobuf_answer.h"
#include "apiserver/exchange.h"
#include "apiserver/format.h"
#include "base/limits.h"
#include "http/gzip.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kWarningBytesMax =
    4096;  // of all Warning headers of an answer (upstream: the same)

// apiserver pkg/endpoints/handlers/negotiation, isPrettyPrint
bool is_for_people(const http::Request& request) {
  const size_t asked = request.query.find("pretty=");
  if (asked != std::string::npos) return request.query.find_first_of("1tT", asked + 7) == asked + 7;
  const std::string_view agent = request.header("user-agent");
  return agent.starts_with("curl") || agent.starts_with("Wget") || agent.starts_with("Mozilla/5.0");
}

std::string quoted_warning(std::string_view text) {
  std::string out = "299 - \"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += static_cast<unsigned char>(c) < 0x20 ? ' ' : c;
  }
  return out + "\"";
}

}  // namespace

void add_warning_headers(const Request& request, std::vector<http::Header>& headers) {
  size_t bytes = 0;
  for (const std::string& warning : request.warnings) {
    bytes += warning.size();
    if (bytes > kWarningBytesMax) break;
    headers.push_back({"warning", quoted_warning(warning)});
  }
}

void send_response(const Request& request,
                   http::Response& response,
                   int status,
                   std::string_view type,
                   std::string_view body,
                   std::vector<http::Header> headers) {
  bool cached = false;
  for (const http::Header& header : headers)
    cached = cached || header.name == "cache-control";
  if (!cached) headers.push_back({"cache-control", "no-cache, private"});
  add_warning_headers(request, headers);
  Result<std::string> encoded = std::string();
  const bool is_object = type == kJson && request.target != Target::kPage;
  if (is_object) type = text_type(request);
  if (is_object && wants_protobuf(request)) {
    encoded = api::protobuf_answer(body);  // What protobuf cannot carry whole stays JSON.
    if (encoded) type = kProtobuf;
  }
  json::Tree tree;
  const bool is_short = body.size() <= limits::kListChunkBytes;  // the rest is JSON as it comes
  if (type == kYaml && is_short && tree.parse(body)) encoded = json::write_yaml(tree.root());
  if (type == kJson && is_short && is_for_people(request.http) && tree.parse(body))
    encoded = json::write_pretty(tree.root()) + "\n";
  if (encoded && !encoded->empty()) body = *encoded;
  std::string compressed;
  if (body.size() > http::kGzipBytesMin &&
      http::accepts_gzip(request.http.header("accept-encoding"))) {
    body = compressed = http::gzip(body);
    headers.push_back({"content-encoding", "gzip"});
    headers.push_back({"vary", "Accept-Encoding"});
  }
  response.answer(status, type, body, headers);
}

}  // namespace coracle::apiserver
