// SPDX-License-Identifier: GPL-2.0-or-later
// One call to an admission or conversion webhook. The Pods of a dead node stay ready for most of a
// minute, so a call to a Service that fails, or has no answer after a quarter of its timeout, is
// also sent to another endpoint. The first answer counts.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "apiserver/extension/outbound.h"

namespace coracle::apiserver {

// A webhook as configurations and definitions name it.
struct HookCall {
  budget::Owner owner;  // whose share of outbound calls it takes
  json::Node client;    // clientConfig
  int64_t timeout_s = 10;
  std::string review;
  std::string url;  // told, as errors name it
};

// Destroying it gives up.
class WebhookCall final : port::Alarm {
 public:
  WebhookCall(Parts& parts, HeardCallback done) : parts_(parts), done_(std::move(done)) {}
  Result<> start(HookCall& call);

 private:
  struct Attempt final {
    explicit Attempt(WebhookCall& owner_in) : owner(owner_in) {}
    void on_heard(Result<Heard> heard) { owner.finish(*this, std::move(heard)); }
    WebhookCall& owner;
    std::unique_ptr<Outbound::Question> question;
  };
  // What the second attempt needs.
  struct Reserve {
    std::string ns;
    std::string name;
    std::string port;
    Callee callee;  // of the first attempt
    http::Request request;
  };
  void on_alarm(port::Timer&) override;
  void start_second();
  void finish(Attempt& attempt, Result<Heard> heard);

  Parts& parts_;
  HeardCallback done_;
  Attempt first_{*this};
  Attempt second_{*this};
  std::optional<Reserve> reserve_;
  std::unique_ptr<port::Timer> timer_;
  Mono deadline_;
};

Result<std::unique_ptr<WebhookCall>> ask_hook(Parts& parts, HookCall& call, HeardCallback done);

}  // namespace coracle::apiserver
