// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/webhook_call.h"

#include "base/bytes.h"

namespace coracle::apiserver {

Result<> WebhookCall::start(HookCall& call) {
  const json::Node service = call.client["service"];
  const std::string port = std::to_string(service["port"].integer(443));
  const std::string_view ns = service["namespace"].string();
  const std::string_view name = service["name"].string();
  http::Request request;
  request.method = "POST";
  request.query = join({"timeout=", std::to_string(call.timeout_s), "s"});
  request.path = service["path"].string();
  request.headers = {{"accept", "application/json"}, {"content-type", "application/json"}};
  request.body = std::move(call.review);
  call.url = service ? join({"https://", name, ".", ns, ".svc:", port, request.path})
                     : std::string(call.client["url"].string());
  call.url += join({"?", request.query});
  Callee callee;
  TRY(service ? find_service(parts_, {ns, name, port}, callee)
              : find_url(parts_, call.client["url"].string(), callee));
  callee.authority_pem = from_base64(call.client["caBundle"].string()).value_or("");
  const Duration timeout = seconds(call.timeout_s);
  if (service && callee.has_alternative) {
    reserve_ = Reserve{std::string(ns), std::string(name), port, callee, request};
    deadline_ = parts_.clock.now() + timeout;
    timer_ = parts_.clock.timer(*this);
    timer_->arm(parts_.clock.now() + Duration{timeout.ns / 4});
  }
  first_.question = TRY(parts_.outbound.ask(call.owner, callee, std::move(request), timeout,
                                            {&first_, &Attempt::on_heard}));
  return {};
}

// A call that still waits for its turn says nothing about its endpoint.
void WebhookCall::on_alarm(port::Timer&) {
  if (!reserve_ || !first_.question || !first_.question->is_unanswered()) return;
  parts_.outbound.note_failure(reserve_->callee.endpoint.host);  // until it answers
  start_second();
}

void WebhookCall::start_second() {
  std::optional<Reserve> reserve = std::exchange(reserve_, std::nullopt);
  const Mono now = parts_.clock.now();
  if (!reserve || now >= deadline_) return;
  Callee& callee = reserve->callee;
  const std::string tried = callee.endpoint.host;
  if (!find_backend(parts_, {reserve->ns, reserve->name, reserve->port, tried}, callee)) return;
  auto question = parts_.outbound.ask_again(std::move(callee), std::move(reserve->request),
                                            deadline_ - now, {&second_, &Attempt::on_heard});
  if (question) second_.question = std::move(*question);
}

void WebhookCall::finish(Attempt& attempt, Result<Heard> heard) {
  if (!heard) start_second();
  attempt.question.reset();
  if (!heard && (first_.question || second_.question)) return;
  reserve_.reset();
  first_.question.reset();
  second_.question.reset();
  done_(std::move(heard));
}

Result<std::unique_ptr<WebhookCall>> ask_hook(Parts& parts, HookCall& call, HeardCallback done) {
  auto started = std::make_unique<WebhookCall>(parts, std::move(done));
  TRY(started->start(call));
  return started;
}

}  // namespace coracle::apiserver
