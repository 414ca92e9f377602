// SPDX-License-Identifier: GPL-2.0-or-later
// What one request and its answer take of the memory budget. It is charged to the owner of the
// connection until the handler names the request's own.
#pragma once

#include "budget/pool.h"
#include "http/head.h"

namespace coracle::http {

class Connection;

class RequestMemory final : budget::Waiter {
 public:
  // A body of up to this size is read before its sender is known.
  static constexpr size_t kAnonymousBodyBytesMax = 64 * 1024;

  // Called at the end of a turn.
  class Listener {
   public:
    virtual void on_body_reserved() = 0;
    virtual void on_answer_reserved() = 0;
    virtual void on_memory_refused(const Error& why) = 0;

   protected:
    ~Listener() = default;
  };

  RequestMemory(Connection& connection, Listener& listener);

  void begin_request();
  // For bytes that have arrived and cannot be left to wait: `bytes` in so many header fields.
  Result<> hold_head(size_t bytes, size_t fields);
  // False: the listener is called later. A large body of an unknown sender is refused with 401.
  Result<bool> reserve_body(Request& head, size_t bytes);
  size_t body_bytes() const { return body_.amount(); }
  void end_body(size_t bytes) { body_.force(bytes); }
  Result<> vouch(const budget::Owner& owner);

  // As in Response. A request whose answer has not started is refused if it waits too long.
  bool reserve(size_t bytes, bool is_started);
  void hold(size_t bytes);
  void set_backlog(size_t bytes);

  void end_request();  // Only the backlog stays charged.
  void release();

 private:
  void on_granted(budget::Reservation& reservation) override;
  void on_refused(budget::Reservation& reservation, const Error& why) override;

  Connection& connection_;
  Listener& listener_;
  budget::Reservation head_;
  budget::Reservation body_;
  budget::Reservation answer_;  // held_ and backlog_
  size_t held_ = 0;
  size_t wanted_ = 0;
  size_t backlog_ = 0;
};

// What to reserve for a body of which `arrived` bytes are there. One of unknown length may grow to
// the limit.
size_t body_bytes_needed(const Framing& framing, size_t arrived);
int status_of(const Error& refusal);  // of an error of RequestMemory

}  // namespace coracle::http
