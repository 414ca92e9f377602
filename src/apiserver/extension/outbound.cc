// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/outbound.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/limits.h"

namespace coracle::apiserver {

Result<std::shared_ptr<const http::TlsClientContext>> Outbound::trust(const Callee& callee) {
  if (agents_ == nullptr)
    return fail(Code::kUnavailable, "outbound requests are not available on this server");
  if (callee.tls != nullptr || !callee.secure) return callee.tls;
  http::TlsClientOptions options;
  options.ca_pem = callee.authority_pem.empty() ? own_authority_pem_ : callee.authority_pem;
  options.server_name = callee.server_name.empty() ? callee.endpoint.host : callee.server_name;
  options.unverified = callee.unverified;
  if (callee.proves) {
    options.certificate_pem = agents_->identity().certificate_pem;
    options.key_pem = agents_->identity().key_pem;
  }
  if (callee.authority_pem.empty()) return http::make_tls_client(options, system_cas_, random_);
  return http::make_tls_client(options, random_);
}

Result<std::unique_ptr<http::Client>> Outbound::connect(const Callee& callee) {
  auto tls = TRY(trust(callee));
  return std::make_unique<http::Client>(clock_, agents_->network_to(callee.node), callee.endpoint,
                                        std::move(tls));
}

Result<std::unique_ptr<Outbound::Question>> Outbound::ask(const budget::Owner& owner,
                                                          Callee callee,
                                                          http::Request request,
                                                          Duration patience,
                                                          HeardCallback done) {
  auto question = std::make_unique<Question>(*this, std::move(callee), std::move(request), patience,
                                             std::move(done));
  question->place_.open(budget_.outbound_calls, owner);
  if (question->place_.request(1, *question, std::nullopt)) {
    TRY(question->begin());
    return question;
  }
  question->waits_as_ = owner.name;
  if (++waiting_[owner.name] > kQuestionsWaitingMax) return question->place_.refusal();
  return question;
}

Result<std::unique_ptr<Outbound::Question>> Outbound::ask_again(Callee callee,
                                                                http::Request request,
                                                                Duration patience,
                                                                HeardCallback done) {
  auto question = std::make_unique<Question>(*this, std::move(callee), std::move(request), patience,
                                             std::move(done));
  TRY(question->begin());
  return question;
}

Result<Outbound::Line> Outbound::line_to(const Callee& callee) {
  Line line;
  line.to = join({callee.endpoint.host, ":", std::to_string(callee.endpoint.port), " ", callee.node,
                  " ", callee.server_name, " ", callee.authority_pem});
  const auto kept =
      std::ranges::find_if(kept_, [&](const Line& each) { return each.to == line.to; });
  if (kept == kept_.end()) {
    line.client = TRY(connect(callee));
    line.client->repeat_all();
    line.client->charge({budget_.memory, budget::user_owner(join({"upstream:", callee.host})),
                         limits::kBodyBytesMax});
  } else {
    line = std::move(*kept);
    kept_.erase(kept);
  }
  return line;
}

void Outbound::retire(std::unique_ptr<http::Client> client) {
  client->close();
  retired_.push_back(std::move(client));
  clock_.at_turn_end(*this);
}

void Outbound::give_back(Line line) {
  kept_.push_back(std::move(line));
  if (kept_.size() <= kLinesKeptMax) return;
  retire(std::move(kept_.front().client));
  kept_.erase(kept_.begin());
}

Outbound::Question::Question(
    Outbound& outbound, Callee callee, http::Request request, Duration patience, HeardCallback done)
    : outbound_(outbound),
      callee_(std::move(callee)),
      request_(std::move(request)),
      patience_(patience),
      done_(std::move(done)),
      timer_(outbound.clock_.timer(*this)) {
  if (request_.path.empty()) request_.path = callee_.path.empty() ? "/" : callee_.path;
  request_.headers.push_back({"host", callee_.host});
}

Result<> Outbound::Question::begin() {
  begun_ = true;
  line_ = TRY(outbound_.line_to(callee_));
  timer_->arm(outbound_.clock_.now() + patience_);
  line_.client->send(request_, *this);
  request_ = {};
  return {};
}

Outbound::Question::~Question() {
  stop_waiting();
  if (!begun_) return;
  if (over_ && failure_.empty()) {
    outbound_.give_back(std::move(line_));
  } else if (line_.client) {
    outbound_.retire(std::move(line_.client));
  }
}

void Outbound::Question::stop_waiting() {
  if (waits_as_.empty()) return;
  const auto count = outbound_.waiting_.find(std::exchange(waits_as_, {}));
  if (--count->second == 0) outbound_.waiting_.erase(count);
}

void Outbound::Question::on_granted(budget::Reservation&) {
  stop_waiting();
  if (const Result<> begun = begin(); !begun) end(begun.error().message);
}

void Outbound::Question::on_body(std::string_view bytes) {
  if (heard_.body.size() + bytes.size() <= limits::kBodyBytesMax) {
    heard_.body += bytes;
    return;
  }
  line_.client->close();
  end("the response is too large (the limit is 3 MiB)");
}

bool Outbound::failed_lately(std::string_view address) const {
  for (const auto& [failed, at] : failures_) {
    if (failed == address && clock_.now() < at + seconds(60)) return true;
  }
  return false;
}

void Outbound::forget_failure(const std::string& address) {
  std::erase_if(failures_, [&address](const auto& each) { return each.first == address; });
}

void Outbound::note_failure(const std::string& address) {
  constexpr size_t kFailuresMax = 32;
  forget_failure(address);
  if (failures_.size() == kFailuresMax) failures_.erase(failures_.begin());
  failures_.emplace_back(address, clock_.now());
}

void Outbound::Question::end(std::string_view failure) {
  if (over_) return;
  over_ = true;
  failure_ = failure;
  const std::string& host = callee_.endpoint.host;
  failure.empty() ? outbound_.forget_failure(host) : outbound_.note_failure(host);
  timer_->disarm();
  outbound_.clock_.at_turn_end(*this);
}

void Outbound::Question::on_turn_end() {
  if (!failure_.empty()) return done_(fail(Code::kUnavailable, failure_));
  done_(std::move(heard_));
}

}  // namespace coracle::apiserver
