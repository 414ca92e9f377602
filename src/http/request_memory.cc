// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/request_memory.h"

#include "budget/budget.h"
#include "http/connection.h"

namespace coracle::http {
namespace {

// The state of a request here and in its handler.
constexpr size_t kRequestBytes = 3 * 1024;
constexpr size_t kUnannouncedBytesMax = 8 * 1024;

}  // namespace

RequestMemory::RequestMemory(Connection& connection, Listener& listener)
    : connection_(connection),
      listener_(listener),
      head_(budget::Purpose::kTransfer, &connection),
      body_(budget::Purpose::kTransfer, &connection),
      answer_(budget::Purpose::kTransfer, &connection) {}

void RequestMemory::begin_request() {
  for (budget::Reservation* each : {&head_, &body_, &answer_})
    each->open_like(connection_.memory());
}

Result<> RequestMemory::hold_head(size_t bytes, size_t fields) {
  if (head_.try_resize(kRequestBytes + bytes + fields * sizeof(Header))) return {};
  return head_.refusal();
}

Result<bool> RequestMemory::reserve_body(Request& head, size_t bytes) {
  if (body_.tier() == budget::Tier::kUnauthenticated && body_.is_open()) {
    if (bytes <= kAnonymousBodyBytesMax && body_.try_resize(bytes)) return true;
    connection_.describe_peer(head);
    const std::optional<budget::Owner> owner = connection_.site().identify(head);
    if (!owner && bytes <= kAnonymousBodyBytesMax) return body_.refusal();
    if (!owner)
      return fail(Code::kUnauthorized, "without valid credentials, a body's limit is 65536");
    TRY(vouch(*owner));
  }
  return body_.request(bytes, *this, budget::kMemoryPatience);
}

Result<> RequestMemory::vouch(const budget::Owner& owner) {
  TRY(connection_.adopt(owner));
  if (head_.is_owned_by(owner)) return {};
  if (!head_.try_move(owner)) return head_.refusal_for(owner);
  body_.open_like(head_);
  answer_.open_like(head_);
  return {};
}

bool RequestMemory::reserve(size_t bytes, bool is_started) {
  wanted_ = bytes;
  const auto patience = is_started ? std::nullopt : std::optional(budget::kMemoryPatience);
  if (!answer_.request(backlog_ + bytes, *this, patience)) return false;
  held_ = bytes;
  return true;
}

void RequestMemory::hold(size_t bytes) {
  held_ = bytes;
  answer_.force(held_ + backlog_);
}

void RequestMemory::set_backlog(size_t bytes) {
  backlog_ = bytes;
  answer_.force(held_ + backlog_);
}

void RequestMemory::end_request() {
  head_.close();
  body_.close();
  answer_.cancel_request();
  hold(0);
}

void RequestMemory::release() {
  end_request();
  answer_.close();
}

void RequestMemory::on_granted(budget::Reservation& reservation) {
  if (connection_.is_retired()) return;
  if (&reservation == &body_) return listener_.on_body_reserved();
  hold(wanted_);
  listener_.on_answer_reserved();
}

void RequestMemory::on_refused(budget::Reservation&, const Error& why) {
  if (!connection_.is_retired()) listener_.on_memory_refused(why);
}

size_t body_bytes_needed(const Framing& framing, size_t arrived) {
  if (framing.has_length && !framing.chunked) return static_cast<size_t>(framing.length);
  return arrived <= kUnannouncedBytesMax ? arrived : limits::kBodyBytesMax;
}

int status_of(const Error& refusal) {
  return refusal.code == Code::kUnauthorized ? 401 : 429;
}

}  // namespace coracle::http
