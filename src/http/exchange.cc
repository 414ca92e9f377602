// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/exchange.h"

#include <algorithm>

#include "base/bytes.h"
#include "http/duplex.h"
#include "http/http2_field.h"
#include "http/syntax.h"

namespace coracle::http {
namespace {

constexpr int32_t kOpenWindowBytes = 256 * 1024;

}  // namespace

Exchange::Exchange(Connection& connection, nghttp2_session* session, int32_t id)
    : connection_(connection),
      session_(session),
      id_(id),
      began_(connection.clock().now()),
      memory_(connection, *this) {
  memory_.begin_request();
}

void Exchange::add_header(std::string_view name, std::string_view value) {
  if (refusal_ || memory_refusal_) return;
  header_bytes_ += name.size() + value.size() + kFieldOverheadBytes;
  if (header_bytes_ > limits::kHeaderBytesMax ||
      request_.headers.size() >= limits::kHeaderFieldsMax) {
    refusal_ = {431, "headers too large: the limit is 1052672 bytes in 1024 fields"};
  } else if (Result<> held = memory_.hold_head(header_bytes_, request_.headers.size()); !held) {
    memory_refusal_ = std::move(held).error();
  }
  if (refusal_ || memory_refusal_) {
    request_ = {};
    std::string().swap(target_);
    return memory_.end_request();
  }
  if (name == ":method") {
    request_.method = value;
  } else if (name == ":path") {
    target_ = value;
  } else if (name == ":authority") {
    request_.headers.push_back({"host", std::string(value)});
  } else if (!name.starts_with(':')) {
    request_.headers.push_back({std::string(name), std::string(value)});
  }
}

Refusal Exchange::check_head() {
  if (refusal_) return refusal_;
  if (target_.size() > limits::kRequestLineBytesMax)
    return {414, "request line too long: the limit is 1048576"};
  if (method_kind(request_.method) != MethodKind::kServed) return {501, "method not implemented"};
  auto target = parse_target(target_);
  if (!target) return refusal_of_target(target.error());
  request_.path = std::move(target->path);
  request_.query = std::move(target->query);
  if (const Refusal refusal = read_framing(request_.headers, framing_)) return refusal;
  if (framing_.length > limits::kBodyBytesMax) return {413, "limit is 3145728"};
  return {};
}

void Exchange::end_head(bool no_body_follows) {
  if (memory_refusal_) return refuse(*std::exchange(memory_refusal_, std::nullopt));
  is_duplex_ = !refusal_ && !no_body_follows && request_.method == "CONNECT" &&
               request_.header("host") == kDuplexAuthority && connection_.peer().verified;
  if (is_duplex_) {
    request_.path = "/";
    open_window();
    return dispatch();
  }
  const Refusal refusal = check_head();
  std::string().swap(target_);
  if (refusal) return refuse(refusal.status, refusal.why);
  if (no_body_follows) return;
  if (const Result<> reserved = reserve_body(0); !reserved) return refuse(reserved.error());
  if (!is_same_ignoring_case(request_.header("expect"), "100-continue")) return;
  const nghttp2_nv status = http2_field(":status", "100");
  nghttp2_submit_headers(session_, NGHTTP2_FLAG_NONE, id_, nullptr, &status, 1, nullptr);
}

// While the body waits for memory, the client can send no more than the stream's window.
Result<> Exchange::reserve_body(size_t arrived) {
  const size_t needed = body_bytes_needed(framing_, arrived);
  if (!awaits_memory_ && needed > memory_.body_bytes()) {
    awaits_memory_ = !TRY(memory_.reserve_body(request_, needed));
    if (!awaits_memory_) open_window();
  }
  if (!awaits_memory_) return {};
  return memory_.hold_head(header_bytes_ + arrived - memory_.body_bytes(), request_.headers.size());
}

void Exchange::open_window() {
  const bool is_whole = framing_.has_length || memory_.body_bytes() == limits::kBodyBytesMax;
  if (framing_.has_length) request_.body.reserve(static_cast<size_t>(framing_.length));
  if (is_duplex_ || (is_whole && memory_.body_bytes() > kInitialWindowBytes))
    nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, id_, kOpenWindowBytes);
}

void Exchange::on_body_reserved() {
  awaits_memory_ = false;
  static_cast<void>(memory_.hold_head(header_bytes_, request_.headers.size()));  // It shrinks.
  if (phase_ == Phase::kWaiting) return dispatch();
  open_window();
  nghttp2_session_consume_stream(session_, id_, std::exchange(unconsumed_, 0));
  connection_.stream().wake();
}

void Exchange::on_memory_refused(const Error& why) {
  const bool is_receiving = phase_ == Phase::kReceiving;
  if (std::exchange(phase_, Phase::kReceiving) == Phase::kAnswering)
    connection_.site().on_gone(*this);
  if (started_) {
    phase_ = Phase::kAnswering;
    return abort();
  }
  refuse(why);
  receiving_refused_ = is_receiving;
}

void Exchange::add_body(std::string_view bytes) {
  if (upgraded_ != nullptr && phase_ == Phase::kAnswering) {
    nghttp2_session_consume_stream(session_, id_, bytes.size());
    return upgraded_->on_bytes(bytes);
  }
  if (phase_ != Phase::kReceiving) return;  // refused: the rest is not wanted
  const size_t arrived = request_.body.size() + bytes.size();
  if (arrived > limits::kBodyBytesMax) return refuse(413, "limit is 3145728");
  if (const Result<> reserved = reserve_body(arrived); !reserved) return refuse(reserved.error());
  request_.body.append(bytes);
  unconsumed_ += bytes.size();
  if (!awaits_memory_) nghttp2_session_consume_stream(session_, id_, std::exchange(unconsumed_, 0));
}

void Exchange::end_body() {
  receiving_refused_ = false;
  if (phase_ != Phase::kReceiving) return;
  phase_ = Phase::kWaiting;
  if (!awaits_memory_) dispatch();
}

void Exchange::dispatch() {
  if (connection_.is_retired()) return;
  phase_ = Phase::kAnswering;
  head_only_ = request_.method == "HEAD";
  memory_.end_body(request_.body.size());
  connection_.describe_peer(request_);
  Request whole = std::move(request_);
  connection_.site().on_request(std::move(whole), *this);
}

void Exchange::refuse(int status, std::string_view why) {
  if (phase_ != Phase::kReceiving) return;
  phase_ = Phase::kAnswering;
  receiving_refused_ = true;
  static_cast<void>(std::exchange(request_, {}));  // An assignment would keep the buffers.
  answer_refusal(connection_.site(), status, why);
}

void Exchange::start(int status, std::span<const Header> headers) {
  ASSERT(phase_ == Phase::kAnswering);
  started_ = true;
  const std::string number = std::to_string(status);
  const std::string date = http_date(connection_.clock().wall());
  std::vector<nghttp2_nv> fields = {http2_field(":status", number), http2_field("date", date),
                                    http2_field("x-content-type-options", "nosniff")};
  for (const Header& each : headers) {
    const bool only_http1 =
        each.name == "connection" || each.name == "transfer-encoding" || each.name == "keep-alive";
    if (!only_http1) fields.push_back(http2_field(each.name, each.value));
  }
  has_body_ = has_body(status) && !head_only_;
  nghttp2_data_provider provider;
  provider.source.ptr = this;
  provider.read_callback = read_body;
  nghttp2_submit_response(session_, id_, fields.data(), fields.size(),
                          has_body_ ? &provider : nullptr);
  connection_.stream().wake();
}

bool Exchange::upgrade(std::span<const Header> headers, Upgraded& to) {
  if (!is_duplex_) return false;
  upgraded_ = &to;
  start(200, headers);
  return true;
}

void Exchange::limit_silence(Duration limit) {
  connection_.limit_silence(limit);
}

void Exchange::write(std::string_view bytes) {
  if (!has_body_ || bytes.empty()) return;
  if (moved_ > 0 && moved_ >= body_.size() / 2) {
    body_.erase(0, moved_);
    moved_ = 0;
  }
  body_.append(bytes);
  memory_.set_backlog(body_.size());
  above_ = above_ || backlog() >= kDrainBytes;
  resume();
}

void Exchange::finish() {
  ASSERT(phase_ == Phase::kAnswering);
  phase_ = Phase::kFinished;
  receiving_refused_ = receiving_refused_ || is_duplex_;
  memory_.end_request();
  if (has_body_) resume();
}

void Exchange::abort() {
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id_, NGHTTP2_INTERNAL_ERROR);
  finish();
  connection_.stream().wake();
}

void Exchange::submit_trailers() {
  std::vector<nghttp2_nv> fields;
  fields.reserve(trailers_.size());
  for (const Header& each : trailers_)
    fields.push_back(http2_field(each.name, each.value));
  nghttp2_submit_trailer(session_, id_, fields.data(), fields.size());
}

void Exchange::resume() {
  if (std::exchange(deferred_, false)) nghttp2_session_resume_data(session_, id_);
  connection_.stream().wake();
}

// NOLINTNEXTLINE(readability-function-size): the library says what is passed.
ssize_t Exchange::read_body(nghttp2_session*,
                            int32_t,
                            uint8_t*,
                            size_t room,
                            uint32_t* flags,
                            nghttp2_data_source* source,
                            void*) {
  Exchange& self = *static_cast<Exchange*>(source->ptr);
  const size_t bytes = std::min(room, self.backlog());
  const bool last = self.phase_ == Phase::kFinished && bytes == self.backlog();
  if (bytes == 0 && !last) {
    self.deferred_ = true;
    return NGHTTP2_ERR_DEFERRED;
  }
  *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
  if (last) *flags |= NGHTTP2_DATA_FLAG_EOF;
  if (last && !self.trailers_.empty()) {
    *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
    self.submit_trailers();
  }
  return static_cast<ssize_t>(bytes);
}

void Exchange::move_body_to(SecureStream& stream, size_t bytes) {
  stream.write(std::string_view(body_).substr(moved_, bytes));
  moved_ += bytes;
  if (moved_ < body_.size()) return;
  moved_ = 0;
  std::string().swap(body_);
  memory_.set_backlog(0);
}

void Exchange::tell_drained() {
  if (phase_ != Phase::kAnswering || connection_.is_retired() || backlog() > 0 ||
      !std::exchange(above_, false))
    return;
  connection_.site().on_drained(*this);
}

void Exchange::tell_gone() {
  memory_.release();
  if (std::exchange(phase_, Phase::kFinished) == Phase::kAnswering)
    connection_.site().on_gone(*this);
}

}  // namespace coracle::http
