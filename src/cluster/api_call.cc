// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/api_call.h"

#include <algorithm>

#include "base/bytes.h"
#include "cluster/agent_identity.h"
#include "json/tree.h"

namespace coracle::cluster {

namespace {

constexpr Duration kResponseTimeout = seconds(10);

Error status_error(int code, std::string_view body) {
  json::Tree tree;
  const auto status = tree.parse(body);
  const std::string_view message = status ? (*status)["message"].string() : std::string_view();
  Error error =
      fail(Code::kUnavailable,
           join({"the server returned HTTP status ", std::to_string(code), ": ", message}));
  for (const json::Node cause : status ? (*status)["details"]["causes"] : json::Node())
    error.causes.push_back({std::string(cause["reason"].string()), {}, {}});
  return error;
}

}  // namespace

ApiCall::ApiCall(Host host, size_t body_bytes_max)
    : host_(host),
      body_bytes_max_(body_bytes_max),
      timer_(host.clock().timer(*this)) {}

Result<> ApiCall::connect(const port::Endpoint& server, http::TlsClientOptions tls) {
  server_ = endpoint_text(server);
  tls.ignore_dates = true;
  auto context = TRY(http::make_tls_client(tls, host_.random()));
  client_ =
      std::make_unique<http::Client>(host_.clock(), host_.network(), server, std::move(context));
  return {};
}

void ApiCall::begin(Callback<ApiResponse> done) {
  ASSERT(!timer_->armed());
  on_response_ = std::move(done);
  response_ = {};
  has_ended_ = false;
  timer_->arm(host_.clock().now() + kResponseTimeout);
}

void ApiCall::send(const http::Request& request, Callback<ApiResponse> done) {
  ASSERT(client_ != nullptr);
  begin(std::move(done));
  client_->send(request, *this);
}

void ApiCall::send_to(const port::Endpoint& server,
                      http::TlsClientOptions tls,
                      const http::Request& request,
                      Callback<ApiResponse> done) {
  const Result<> connected = connect(server, std::move(tls));
  if (connected) return send(request, std::move(done));
  begin(std::move(done));
  on_failed(connected.error().message);
}

void ApiCall::wait(Duration pause, Callback<> done) {
  ASSERT(!timer_->armed());
  client_.reset();
  on_pause_over_ = std::move(done);
  timer_->arm(host_.clock().now() + pause);
}

void ApiCall::on_head(int status, const std::vector<http::Header>& headers) {
  response_.status = status;
  response_.has_retry_after = std::ranges::any_of(
      headers, [](const http::Header& each) { return lower_case(each.name) == "retry-after"; });
}

void ApiCall::on_body(std::string_view bytes) {
  if (has_ended_) return;
  if (response_.body->size() + bytes.size() > body_bytes_max_)
    return on_failed("the response is too large");
  *response_.body += bytes;
}

void ApiCall::on_end() {
  has_ended_ = true;
  timer_->arm(host_.clock().now());
}

// The status of a response that was cut short does not count, or a lost connection would be final.
void ApiCall::on_failed(std::string_view why) {
  if (has_ended_) return;
  response_ = {.body = fail(Code::kUnavailable,
                            join({"request to the server at ", server_, " failed: ", why}))};
  on_end();
}

void ApiCall::on_alarm(port::Timer&) {
  if (on_pause_over_.is_pending()) return on_pause_over_.complete();
  if (!has_ended_) return on_failed("no response within 10 s");
  if (!response_.body && client_ != nullptr) client_->close();
  if (response_.body && (response_.status < 200 || response_.status > 299))
    response_.body = status_error(response_.status, *response_.body);
  on_response_.complete(std::move(response_));
}

}  // namespace coracle::cluster
