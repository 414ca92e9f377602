// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/connection.h"

#include <algorithm>
#include <utility>

#include "budget/request_scope.h"

namespace coracle::http {
namespace {

constexpr Duration kFinishTimeout = seconds(10);
// A slow reader has megabytes before it in the socket buffers.
constexpr Duration kKnownPeerFinishTimeout = seconds(600);
constexpr size_t kHelloBytesMax = 4 * 1024;  // clients send 200 to 2,000
constexpr size_t kRecordHeadBytes = 5;       // RFC 8446 5.1: type, version, length
constexpr uint8_t kHandshakeRecord = 22;
// Of a first read. A client waits for the answer to its hello, which is at most one record.
constexpr size_t kFirstFlightBytesMax = 17 * 1024;
constexpr size_t kAcceptedBytes = 1024;
// The part of a TLS session and its record buffers that is resident.
constexpr size_t kSessionBytes = 32 * 1024;
constexpr size_t kPlainRequestBytesMax = 4 * 1024;
constexpr Duration kPlainLifetime = seconds(5);
// A timer that is this late follows a long turn of the loop, during which no input was read.
constexpr Duration kLateTimer = milliseconds(100);
constexpr Duration kDeadlineExtension = seconds(1);

// A slot is not given to who sends nothing, or not enough to go on with. What is no hello at all is
// left to TLS to refuse.
bool is_whole_hello(std::string_view bytes) {
  if (bytes.empty()) return false;
  if (static_cast<uint8_t>(bytes[0]) != kHandshakeRecord || bytes.size() >= kHelloBytesMax)
    return true;
  if (bytes.size() < kRecordHeadBytes) return false;
  const size_t length =
      static_cast<size_t>(static_cast<uint8_t>(bytes[3]) << 8) | static_cast<uint8_t>(bytes[4]);
  return bytes.size() >= kRecordHeadBytes + length;
}

}  // namespace

Connection::Connection(const Surroundings& around, std::unique_ptr<port::Stream> stream)
    : around_(around),
      waiting_(std::move(stream)),
      timer_(around.clock.timer(*this)),
      peer_address_(waiting_->peer().host),
      started_(around.clock.now()) {
  expire_after(limits::kHeaderReadTimeout);
  memory_.open(around.budget.memory, budget::address_owner(peer_address_));
  memory_.force(kAcceptedBytes);
  waiting_->listen_to(*this);
}

Connection::~Connection() = default;

void Connection::on_bytes(std::string_view bytes) {
  const size_t size = hello_.size() + bytes.size();
  if (size > kFirstFlightBytesMax) return evict();
  if (!memory_.try_resize(kAcceptedBytes + size)) {
    static_cast<void>(memory_.refusal());  // It is counted, though no answer can be sent.
    return evict();
  }
  hello_ += bytes;
  if (!is_whole_hello(hello_)) return;
  greeted_ = true;
  waiting_->pause_reading(true);
  around_.owner.on_handshake_input();
}

void Connection::start(std::shared_ptr<const TlsServerContext> tls) {
  started_ = clock().now();
  expire_after(limits::kHeaderReadTimeout);
  charge_buffers(0);
  auto session = std::make_unique<TlsSession>(std::move(tls), clock().trusted());
  SecureEvents& events = *this;
  secure_ = std::make_unique<SecureStream>(clock(), std::move(session), events);
  const std::string hello = std::exchange(hello_, {});
  secure_->accept_stepwise(std::move(waiting_), hello);
}

void Connection::step_handshake() {
  secure_->step_handshake();
  if (!has_handshake_input()) awaiting_client_since_ = clock().now();
}

void Connection::on_handshake_input() {
  earlier_client_time_ = handshake_client_time();
  awaiting_client_since_.reset();
  around_.owner.on_handshake_input();
}

Duration Connection::handshake_client_time() const {
  const Mono now = around_.clock.now();
  return earlier_client_time_ + (now - awaiting_client_since_.value_or(now));
}

void Connection::start_plain(uint16_t local_port) {
  ASSERT(local_port != 0);
  plain_port_ = local_port;
  start_cleartext();
}

void Connection::start_local(const budget::Owner& owner) {
  if (!adopt(owner)) return drop();
  is_local_ = true;
  start_cleartext();
}

void Connection::start_cleartext() {
  ASSERT(secure_ == nullptr);
  SecureEvents& events = *this;
  secure_ = std::make_unique<SecureStream>(clock(), nullptr, events);
  protocol_ = is_local_ ? speak_http2(*this) : speak_http1(*this);
  secure_->accept(std::move(waiting_), {});
  charge_buffers(0);
}

void Connection::on_plain(std::string_view bytes) {
  if (is_plain() && (plain_bytes_ += bytes.size()) > kPlainRequestBytesMax) return drop();
  last_input_ = clock().now();
  const budget::RequestScope scope(around_.budget.memory, "reading a request");
  protocol_->receive(bytes);
}

void Connection::on_turn() {
  const budget::RequestScope scope(around_.budget.memory, "a connection's turn");
  protocol_->turn();
}

void Connection::on_sent() {
  const budget::RequestScope scope(around_.budget.memory, "continuing an answer");
  protocol_->sent();
}

void Connection::stop() {
  if (protocol_ != nullptr) return protocol_->stop();
  drop();
}

void Connection::drop() {
  if (retired_) return;
  retired_ = true;
  waiting_.reset();
  if (secure_ != nullptr) secure_->abort();
  timer_->disarm();
  around_.owner.on_retired();
}

void Connection::release() {
  ASSERT(retired_);
  if (std::exchange(released_, true)) return;
  if (protocol_ != nullptr) protocol_->gone();
  memory_.close();
  counted_.close();
}

void Connection::evict() {
  drop();
  release();
}

void Connection::charge_buffers(size_t bytes) {
  memory_.force((is_plain() ? kPlainRequestBytesMax : kSessionBytes) + bytes);
}

void Connection::describe_peer(Request& request) const {
  request.peer = peer_;
  request.plain_port = plain_port_;
  request.peer_address = peer_address_;
}

Result<> Connection::adopt(const budget::Owner& owner) {
  if (known_ || retired_) return {};
  TRY(counted_.take(around_.budget.connections, owner, 1));
  known_ = memory_.try_move(owner);
  if (known_) return {};
  counted_.close();
  return memory_.refusal_for(owner);
}

void Connection::expire_after(Duration wait) {
  if (retired_) return;
  if (is_plain()) return timer_->arm(started_ + kPlainLifetime);
  const Mono deadline = clock().now() + wait;
  // HTTP/2 sets a deadline again with each frame, also one that has passed.
  deadline_ = wait.ns > 0 ? std::optional(deadline) : std::nullopt;
  timer_->arm(deadline);
}
void Connection::expire_never() {
  if (silence_max_.ns > 0) return expire_after(last_input_ + silence_max_ - clock().now());
  timer_->disarm();
}

void Connection::limit_silence(Duration limit) {
  if (std::exchange(silence_max_, limit) != limit)
    secure_->wake();  // The protocol sets its deadline.
}

void Connection::finish() {
  if (secure_->finishing()) return;
  secure_->finish();
  expire_after(known_ ? kKnownPeerFinishTimeout : kFinishTimeout);
}

void Connection::on_open() {
  peer_ = secure_->tls().peer();
  if (peer_.verified) {
    Request head;
    describe_peer(head);
    // If the owner's share is used up, the first request is refused with that reason.
    if (const auto owner = site().identify(head)) static_cast<void>(adopt(*owner));
  }
  protocol_ = secure_->tls().chose_http2() ? speak_http2(*this) : speak_http1(*this);
  around_.owner.on_handshake_over();
}

void Connection::on_ended(std::string_view) {
  evict();
}

void Connection::on_alarm(port::Timer&) {
  if (is_plain() || (secure_ != nullptr && secure_->finishing())) return evict();
  const Mono now = clock().now();
  const Duration late = now - std::exchange(deadline_, std::nullopt).value_or(now);
  if (late >= kLateTimer) return timer_->arm(now + kDeadlineExtension);
  if (protocol_ == nullptr || (silence_max_.ns > 0 && now - last_input_ >= silence_max_))
    return evict();
  protocol_->timed_out();
}

}  // namespace coracle::http
