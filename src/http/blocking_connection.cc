// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/blocking_connection.h"

#include <algorithm>

#include "base/bytes.h"
#include "http/blocking_client.h"

namespace coracle::http {
namespace {

constexpr Duration kIdleMax = seconds(15);  // NAT gateways drop idle connections silently
constexpr Duration kHeadTimeMax = minutes(2);
constexpr size_t kSendSliceBytes = 16 * 1024;
constexpr uint64_t kSlowestUplinkBytesPerSecond = 2000;

Error closed_early() {
  return fail(Code::kUnavailable, "the server closed the connection");
}

}  // namespace

Result<> BlockingConnection::start_tls(std::unique_ptr<TlsSession> session) {
  tls_ = std::move(session);
  unparsed_ = {};
  records_[0] = '\0';
  while (true) {
    const TlsSession::State state = tls_->handshake();
    Result<> sent = socket_->send(tls_->take_output(), kStalledAfter);
    if (state == TlsSession::State::kFailed) break;
    TRY(std::move(sent));
    if (state == TlsSession::State::kOpen) return {};
    if (!TRY(receive_records())) return closed_early();
  }
  if (std::string_view(records_.data(), 5) == "HTTP/")
    return Error{Code::kUnavailable,
                 "the server responded in plain HTTP",
                 {{std::string(kPlainHttpCause), {}, {}}}};
  return fail(Code::kUnavailable, tls_->explain_failure());
}

// The session borrows records_ until it has consumed them or the next call copies the rest.
Result<bool> BlockingConnection::receive_records() {
  tls_->keep_rest();
  const Duration timeout = TRY(next_timeout());
  const size_t got = TRY(socket_->receive(records_.data(), records_.size(), timeout));
  tls_->receive({records_.data(), got});
  return got > 0;
}

Result<bool> BlockingConnection::fill() {
  const Duration timeout = TRY(next_timeout());
  size_t got = 0;
  if (tls_ == nullptr) got = TRY(socket_->receive(plain_.data(), plain_.size(), timeout));
  while (tls_ != nullptr && (got = tls_->read(plain_.data(), plain_.size())) == 0) {
    if (tls_->state() == TlsSession::State::kFailed)
      return fail(Code::kUnavailable, tls_->explain_failure());
    if (tls_->state() == TlsSession::State::kClosed || !TRY(receive_records())) break;
  }
  unparsed_ = {plain_.data(), got};
  return got > 0;
}

Result<ResponseParser::Step> BlockingConnection::next_step() {
  const Mono deadline = worker_.now() + kHeadTimeMax + upload_time_;
  while (true) {
    const ResponseParser::Step step = parser_.next(unparsed_, body_);
    if (step == ResponseParser::Step::kBad)
      return fail(Code::kUnavailable, "malformed HTTP response");
    if (step != ResponseParser::Step::kMore) return step;
    if (worker_.now() > deadline) return fail(Code::kTimeout, "the response is too slow");
    if (TRY(fill())) continue;
    if (parser_.end_of_input() != ResponseParser::Step::kEnd) return closed_early();
    return ResponseParser::Step::kEnd;
  }
}

Result<Duration> BlockingConnection::next_timeout() const {
  if (!deadline_) return kStalledAfter + upload_time_;
  const Duration left = *deadline_ - worker_.now();
  if (left <= Duration{}) return fail(Code::kTimeout, "the request timed out");
  return std::min(left, kStalledAfter + upload_time_);
}

Result<> BlockingConnection::send(std::string_view bytes) {
  const Duration timeout = TRY(next_timeout());
  if (tls_ == nullptr) return socket_->send(bytes, timeout);
  tls_->write(bytes);
  return socket_->send(tls_->take_output(), timeout);
}

// A proxy or a modem may take a whole body at once, and stay silent while it passes that on.
Result<> BlockingConnection::exchange(std::string_view request, bool head_only, RequestBody* body) {
  parser_.restart(head_only);
  complete_ = false;
  body_ = {};
  const uint64_t size = body != nullptr ? body->size() : 0;
  upload_time_ = seconds(static_cast<int64_t>(size / kSlowestUplinkBytesPerSecond));
  TRY(send(request));
  std::string slice;
  for (uint64_t at = 0; at < size; at += slice.size()) {
    slice.resize(static_cast<size_t>(std::min<uint64_t>(kSendSliceBytes, size - at)));
    TRY(body->read_at(at, slice.data(), slice.size()));
    Result<> sent = send(slice);
    if (sent) continue;
    // A server that refuses a request may answer and close without reading the body.
    is_send_broken_ = true;
    if (sent.error().code == Code::kTimeout || !next_step() || parser_.status() < 300) return sent;
    return {};
  }
  TRY(next_step());
  return {};
}

Result<size_t> BlockingConnection::read_body(char* out, size_t bytes) {
  while (body_.empty() && !complete_) {
    complete_ = TRY(next_step()) == ResponseParser::Step::kEnd;
    if (complete_) completed_at_ = worker_.now();
  }
  const size_t count = body_.copy(out, bytes);
  body_.remove_prefix(count);
  return count;
}

bool BlockingConnection::is_reusable() const {
  return complete_ && !is_send_broken_ && parser_.keeps_alive() && unparsed_.empty() &&
         worker_.now() - completed_at_ < kIdleMax;
}

}  // namespace coracle::http
