// SPDX-License-Identifier: GPL-2.0-or-later
#include "streams/relay.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/limits.h"
#include "http/client.h"
#include "json/tree.h"

namespace coracle::streams {
namespace {

constexpr Duration kAnswerWithin = seconds(15);
// Closing at once would reset the connection if output is unread, and input on its way be lost.
constexpr Duration kLinger = seconds(2);
constexpr Duration kDeliverWithin = seconds(60);
constexpr size_t kAnswerBytesMax = 32 * 1024;
// What a client says about the way it wants to go on.
constexpr std::string_view kForwarded[] = {"connection",
                                           "upgrade",
                                           "sec-websocket-key",
                                           "sec-websocket-version",
                                           "sec-websocket-protocol",
                                           "x-stream-protocol-version"};

Code code_of(int status) {
  switch (status) {
    case 400:
      return Code::kBadRequest;
    case 403:
      return Code::kForbidden;
    case 404:
      return Code::kNotFound;
    case 429:
      return Code::kTooManyRequests;
    default:
      return Code::kUnavailable;
  }
}

class Relay final : public Session, http::Upgraded, http::DuplexEvents, port::TurnEnd, port::Alarm {
 public:
  Relay(const RelayPlace& place, const Agent& agent, const http::Request& request)
      : place_(place),
        timer_(place.clock.timer(*this)),
        agent_(place.clock, place.network, agent.endpoint, agent.tls) {
    timer_->arm(place.clock.now() + kAnswerWithin);
    agent_.upgrade(request, *this, http::IfStalled::kFail);
  }
  void on_drained() override {
    if (!over_) agent_.pause(false);
  }
  bool detach(SessionOwner& owner) override;

 private:
  void on_head(int status, const std::vector<http::Header>& headers) override;
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(std::string_view why) override {
    if (upgraded_) return end();
    give_up(fail(Code::kUnavailable, join({"cannot reach ", place_.peer_name, ": ", why})));
  }
  void on_sent() override {
    if (!upgraded_ || over_) return;
    if (keeper_ == nullptr) return place_.response.pause(false);
    timer_->arm(place_.clock.now() + (agent_.backlog() > 0 ? kDeliverWithin : kLinger));
  }
  void on_alarm(port::Timer&) override { on_failed("request timed out"); }
  void on_bytes(std::string_view bytes) override;  // of the client
  void on_turn_end() override;
  void give_up(Error why) {
    if (over_) return;
    failure_ = std::move(why);
    end();
  }
  void end() {
    over_ = true;
    timer_->disarm();
    place_.clock.at_turn_end(*this);
  }

  const RelayPlace place_;
  std::unique_ptr<port::Timer> timer_;
  int status_ = 0;
  std::string answer_;  // the body of a refusal
  std::optional<Error> failure_;
  Mono last_input_;
  SessionOwner* keeper_ = nullptr;  // once detached
  bool upgraded_ = false;
  bool over_ = false;
  http::Client agent_;
};

void Relay::on_head(int status, const std::vector<http::Header>& headers) {
  status_ = status;
  if (status != 101 || over_) return;
  timer_->disarm();
  upgraded_ = place_.response.upgrade(headers, *this);
  if (!upgraded_) give_up(fail(Code::kBadRequest, "unable to upgrade: HTTP/1.1 is required"));
}

void Relay::on_body(std::string_view bytes) {
  if (over_ || keeper_ != nullptr) return;
  if (upgraded_) {
    place_.response.write(bytes);
    if (place_.response.backlog() >= limits::kSendBufferBytesMax) agent_.pause(true);
    return;
  }
  answer_ += bytes;
  if (answer_.size() > kAnswerBytesMax)
    give_up(fail(Code::kUnavailable, join({place_.peer_name, " sent an invalid response"})));
}

// The node has refused, with a Status in the body.
void Relay::on_end() {
  json::Tree tree;
  const Result<json::Node> status = tree.parse(answer_);
  const std::string_view message = status ? (*status)["message"].string() : std::string_view();
  give_up(fail(code_of(status_), message.empty() ? join({place_.peer_name, " rejected the request"})
                                                 : std::string(message)));
}

void Relay::on_bytes(std::string_view bytes) {
  if (over_) return;
  agent_.write(bytes);
  last_input_ = place_.clock.now();
  if (agent_.backlog() >= limits::kSendBufferBytesMax) place_.response.pause(true);
}

bool Relay::detach(SessionOwner& owner) {
  const bool delivers = agent_.backlog() > 0 || place_.clock.now() - last_input_ < kLinger;
  if (!upgraded_ || over_ || !delivers) return false;
  keeper_ = &owner;
  agent_.pause(false);
  on_sent();
  return true;
}

void Relay::on_turn_end() {
  if (!over_) return;
  if (keeper_ != nullptr) return keeper_->on_session_over();
  if (failure_) return place_.owner.on_session_failed(*std::exchange(failure_, std::nullopt));
  place_.response.finish();
  place_.owner.on_session_over();
}

}  // namespace

std::unique_ptr<Session> open_relay(const RelayPlace& place,
                                    const Agent& agent,
                                    const std::string& target) {
  http::Request request;
  request.method = place.request.method;
  request.path = target;
  const bool all = place.headers != nullptr;
  for (const http::Header& each : all ? *place.headers : place.request.headers) {
    if (all || std::ranges::find(kForwarded, each.name) != std::end(kForwarded))
      request.headers.push_back(each);
  }
  if (request.header("host").empty()) request.headers.push_back({"host", agent.endpoint.host});
  return std::make_unique<Relay>(place, agent, request);
}

}  // namespace coracle::streams
