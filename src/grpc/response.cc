// SPDX-License-Identifier: GPL-2.0-or-later
#include "grpc/response.h"

#include "base/bytes.h"

namespace coracle::grpc {

void Response::on_head(int status, const std::vector<http::Header>& headers) {
  http_status_ = status;
  for (const auto& [name, value] : headers) {
    if (name == "content-type") is_grpc_ = value.starts_with(kContentType);
  }
  on_trailers(headers);  // A "Trailers-Only" response has its status here.
}

void Response::on_body(std::string_view bytes) {
  if (is_grpc_) messages_.add(bytes);
}

void Response::on_trailers(const std::vector<http::Header>& trailers) {
  for (const auto& [name, value] : trailers) {
    if (name == "grpc-message") status_message_ = decode_status_message(value);
    if (name != "grpc-status") continue;
    const std::optional<uint64_t> code = parse_unsigned(value);
    const bool is_known = code && *code <= static_cast<uint64_t>(StatusCode::kUnauthenticated);
    code_ = is_known ? static_cast<StatusCode>(*code) : StatusCode::kUnknown;
  }
}

void Response::on_failed(std::string_view why) {
  has_ended_ = true;
  code_ = StatusCode::kInternal;
  status_message_ = why;
}

void Response::on_stream_refused() {
  ClientEvents::on_stream_refused();
  code_ = StatusCode::kUnavailable;
}

Status Response::status() const {
  if (messages_.failure()) return *messages_.failure();
  if (code_) return {*code_, status_message_};
  if (http_status_ == 200 && is_grpc_)
    return {StatusCode::kInternal, "the server ended the stream without a status"};
  return {http_status_ == 404 ? StatusCode::kUnimplemented : StatusCode::kUnknown,
          join({"the response is not gRPC: HTTP status ", std::to_string(http_status_)})};
}

}  // namespace coracle::grpc
