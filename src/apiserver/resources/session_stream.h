// SPDX-License-Identifier: GPL-2.0-or-later
// The Stream of a request whose connection a streams::Session has taken over.
#pragma once

#include <memory>

#include "apiserver/exchange.h"
#include "streams/detached_sessions.h"
#include "streams/session.h"

namespace coracle::apiserver {

class SessionStream final : public Stream, streams::SessionOwner {
 public:
  SessionStream(Parts& parts, Exchange& exchange)
      : detached_(parts.detached),
        exchange_(exchange) {}
  ~SessionStream() override { detached_.adopt(std::move(session_)); }
  streams::SessionOwner& owner() { return *this; }
  void keep(std::unique_ptr<streams::Session> session) { session_ = std::move(session); }
  void on_drained() override { session_->on_drained(); }

 private:
  void on_session_over() override { exchange_.close(); }
  void on_session_failed(const Error& why) override { exchange_.fail(why); }

  streams::DetachedSessions& detached_;
  Exchange& exchange_;
  std::unique_ptr<streams::Session> session_;
};

}  // namespace coracle::apiserver
