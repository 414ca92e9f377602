// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/client.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/ip.h"
#include "base/limits.h"
#include "budget/budget.h"
#include "http/response_parser.h"
#include "http/syntax.h"
#include "http/tls/secure_stream.h"

namespace coracle::http {
namespace {

constexpr Duration kConnectTimeout = seconds(10);
constexpr Duration kAnswerTimeout = seconds(75);  // above the server's own limit of a request
constexpr Duration kIdleTimeout =
    seconds(60);  // below the server's, so that it rarely closes first

constexpr size_t kConnectionBytes = 8 * 1024;
constexpr size_t kTlsConnectionBytes = 40 * 1024;
// Of a head, and of a body that is kept: so much is read without asking.
constexpr size_t kUsualHeadBytes = 16 * 1024;
constexpr size_t kUsualBodyBytes = 64 * 1024;

constexpr size_t kUpgradeHeadBytesMax = 32 * 1024;  // It is kept as long as the connection.

struct Pending {
  std::string bytes;  // of the whole request
  ClientEvents* events = nullptr;
  bool head_only = false;
  bool repeatable = false;         // may be sent again if a kept connection turns out dead
  DuplexEvents* duplex = nullptr;  // of an upgrade
  IfStalled if_stalled = IfStalled::kFail;
};

bool is_line_safe(std::string_view text) {
  return std::ranges::all_of(
      text, [](char c) { return static_cast<unsigned char>(c) > 0x20 && c != 0x7f; });
}

// Empty if something in the request would break its framing.
std::string write_request(const Request& request, const port::Endpoint& server) {
  const bool sound = is_token(request.method) && request.path.starts_with('/') &&
                     is_line_safe(request.path) && is_line_safe(request.query);
  if (!sound) return {};
  std::string out = join({request.method, " ", request.path, request.query.empty() ? "" : "?",
                          request.query, " HTTP/1.1\r\n"});
  if (request.header("host").empty())
    out += join({"host: ", host_and_port(server.host, std::to_string(server.port)), "\r\n"});
  for (const Header& each : request.headers) {
    if (!is_token(each.name) || !is_field_value(each.value)) return {};
    out.append(each.name).append(": ").append(each.value).append("\r\n");
  }
  const bool may_have_body = request.method != "GET" && request.method != "HEAD";
  if (may_have_body || !request.body.empty()) {
    out += join({"content-length: ", std::to_string(request.body.size()), "\r\n"});
  }
  return out.append("\r\n").append(request.body);
}

}  // namespace

// Events go out only from the loop's calls, never from inside send(): work begins at the end of the
// turn.
class Client::State final : public SecureEvents,
                            public port::TurnEnd,
                            public port::Alarm,
                            budget::Waiter {
 public:
  State(port::Clock& clock,
        port::Network& network,
        port::Endpoint server,
        std::shared_ptr<const TlsClientContext> tls)
      : clock_(clock),
        network_(network),
        server_(std::move(server)),
        tls_(std::move(tls)),
        timer_(clock.timer(*this)) {}

  void send(const Request& request, ClientEvents& events);
  void upgrade(const Request& request, DuplexEvents& events, IfStalled if_stalled);
  SecureStream* upgraded() const { return is_upgraded_ ? stream_.get() : nullptr; }
  void repeat_all() { repeats_all_ = true; }
  void charge(const ClientCharge& charge);
  void close();
  bool has_connected() const { return old_ != nullptr && old_->has_connected(); }
  void pause(bool paused) {
    if (stream_ != nullptr) stream_->pause(paused);
  }

  void on_open() override;
  void on_plain(std::string_view bytes) override;
  void on_turn() override {}
  void on_sent() override {
    if (is_upgraded_) waiting_.front().duplex->on_sent();
  }
  void on_ended(std::string_view why) override;
  void on_turn_end() override;
  void on_alarm(port::Timer& timer) override;

 private:
  void begin_next();
  void connect();
  void take_answer(std::string_view& input);
  void answered();
  void lose(std::string_view why);
  void disconnect();
  bool reserve_connection();
  bool hold_head();
  void reserve_body(size_t arrived);
  void on_granted(budget::Reservation& reservation) override;
  void on_refused(budget::Reservation&, const Error& why) override { lose(why.message); }

  port::Clock& clock_;
  port::Network& network_;
  const port::Endpoint server_;
  const std::shared_ptr<const TlsClientContext> tls_;
  std::unique_ptr<port::Timer> timer_;
  TlsTicket ticket_;
  std::unique_ptr<SecureStream> stream_;
  std::unique_ptr<SecureStream> old_;  // given up; freed at the end of the turn
  std::vector<Pending> waiting_;       // the first one is in progress if busy_
  ResponseParser parser_;
  budget::Reservation connection_memory_;
  budget::Reservation head_memory_{budget::Purpose::kUpstream};
  budget::Reservation body_memory_{budget::Purpose::kUpstream};
  size_t gathered_bytes_max_ = 0;
  size_t body_bytes_ = 0;
  bool is_urgent_ = false;
  bool open_ = false;
  bool busy_ = false;
  bool is_upgraded_ = false;
  bool reused_ = false;  // an answer came over this connection already
  bool repeats_all_ = false;
};

void Client::State::send(const Request& request, ClientEvents& events) {
  ASSERT(waiting_.empty() || waiting_.back().duplex == nullptr);
  const bool head_only = request.method == "HEAD";
  const bool repeatable = repeats_all_ || head_only || request.method == "GET";
  waiting_.push_back({write_request(request, server_), &events, head_only, repeatable});
  clock_.at_turn_end(*this);
}

void Client::State::upgrade(const Request& request, DuplexEvents& events, IfStalled if_stalled) {
  send(request, events);
  waiting_.back().duplex = &events;
  waiting_.back().if_stalled = if_stalled;
}

void Client::State::close() {
  waiting_.clear();
  disconnect();
}

void Client::State::disconnect() {
  timer_->disarm();
  open_ = busy_ = reused_ = is_upgraded_ = false;
  for (budget::Reservation* each : {&connection_memory_, &head_memory_, &body_memory_}) {
    each->cancel_request();
    each->force(0);
  }
  if (stream_ == nullptr) return;
  old_ = std::move(stream_);
  clock_.at_turn_end(*this);
}

void Client::State::on_turn_end() {
  old_.reset();
  if (!busy_) {
    parser_.restart(false);  // It frees the head.
    head_memory_.force(0);
    body_memory_.force(0);
  }
  begin_next();
}

void Client::State::charge(const ClientCharge& charge) {
  for (budget::Reservation* each : {&connection_memory_, &head_memory_, &body_memory_})
    each->open(charge.memory, charge.owner);
  gathered_bytes_max_ = charge.gathered_bytes_max;
  is_urgent_ = charge.is_urgent;
}

bool Client::State::reserve_connection() {
  const size_t bytes = tls_ != nullptr ? kTlsConnectionBytes : kConnectionBytes;
  if (is_urgent_) connection_memory_.force(bytes);
  return connection_memory_.request(bytes, *this, budget::kMemoryPatience);
}

bool Client::State::hold_head() {
  if (waiting_.front().duplex != nullptr && parser_.head_bytes() > kUpgradeHeadBytesMax) {
    lose("the header of the response exceeds 32 KiB");
    return false;
  }
  if (parser_.head_bytes() <= kUsualHeadBytes || head_memory_.try_resize(parser_.head_bytes()))
    return true;
  lose(head_memory_.refusal().message);
  return false;
}

// Reading pauses until the whole body is reserved, so that answers do not block each other halfway.
void Client::State::reserve_body(size_t arrived) {
  const size_t bytes = std::min(arrived, gathered_bytes_max_);
  if (bytes <= body_memory_.amount()) return;
  if (bytes <= kUsualBodyBytes) return body_memory_.force(bytes);
  const bool is_whole = body_bytes_ == 0;
  if (!body_memory_.request(is_whole ? bytes : gathered_bytes_max_, *this, budget::kMemoryPatience))
    stream_->pause(true);
}

void Client::State::on_granted(budget::Reservation& reservation) {
  if (&reservation == &body_memory_) return stream_->pause(false);
  begin_next();
}

void Client::State::begin_next() {
  while (!busy_ && !waiting_.empty() && waiting_.front().bytes.empty()) {
    ClientEvents& events = *waiting_.front().events;
    waiting_.erase(waiting_.begin());
    events.on_failed("malformed request");
  }
  if (busy_ || waiting_.empty() || old_ != nullptr) return;
  if (stream_ == nullptr) return reserve_connection() ? connect() : void();
  if (!open_) return;
  busy_ = true;
  body_bytes_ = 0;
  parser_.restart(waiting_.front().head_only);
  if (waiting_.front().duplex != nullptr) parser_.allow_upgrade();
  if (waiting_.front().if_stalled == IfStalled::kWait) stream_->wait_for_slow_reader();
  stream_->write(waiting_.front().bytes);
  timer_->arm(clock_.now() + kAnswerTimeout);
}

void Client::State::connect() {
  std::unique_ptr<TlsSession> session;
  if (tls_ != nullptr) session = std::make_unique<TlsSession>(tls_, clock_.trusted(), ticket_);
  stream_ = std::make_unique<SecureStream>(clock_, std::move(session), *this);
  stream_->connect(network_, server_);
  timer_->arm(clock_.now() + kConnectTimeout);
}

void Client::State::on_open() {
  if (stream_ == nullptr) return;
  open_ = true;
  begin_next();
}

void Client::State::on_plain(std::string_view bytes) {
  while (stream_ != nullptr && !bytes.empty()) {
    if (!busy_) return disconnect();  // nobody asked: 408 or noise
    take_answer(bytes);
  }
}

// At most one step that tells the listener: it may close or send from inside.
void Client::State::take_answer(std::string_view& input) {
  std::string_view data;
  ClientEvents& events = *waiting_.front().events;
  for (;;) {
    switch (parser_.next(input, data)) {
      case ResponseParser::Step::kMore:
        hold_head();
        return;
      case ResponseParser::Step::kHead:
        if (!hold_head()) return;
        timer_->disarm();
        reserve_body(
            static_cast<size_t>(std::min<uint64_t>(parser_.length().value_or(0), SIZE_MAX)));
        is_upgraded_ = parser_.status() == 101;
        events.on_head(parser_.status(), parser_.headers());
        break;
      case ResponseParser::Step::kData:
        body_bytes_ += data.size();
        if (!body_memory_.is_waiting()) reserve_body(body_bytes_);
        events.on_body(data);
        break;
      case ResponseParser::Step::kEnd:
        return answered();
      case ResponseParser::Step::kBad:
        return lose("malformed HTTP response");
    }
    if (!busy_) return;  // closed from inside
  }
}

void Client::State::answered() {
  if (!reused_ && tls_ != nullptr) stream_->tls().save(ticket_);
  ClientEvents& events = *waiting_.front().events;
  waiting_.erase(waiting_.begin());
  busy_ = false;
  reused_ = true;
  if (body_memory_.is_waiting()) stream_->pause(false);
  body_memory_.cancel_request();
  if (parser_.keeps_alive()) {
    timer_->arm(clock_.now() + kIdleTimeout);
  } else {
    disconnect();
  }
  clock_.at_turn_end(*this);
  events.on_end();
}

void Client::State::on_ended(std::string_view why) {
  if (stream_ == nullptr) return;
  if (busy_ && !is_upgraded_ && parser_.end_of_input() == ResponseParser::Step::kEnd)
    return answered();
  lose(why);
}

// The connection is of no more use. A request that cannot have been seen goes out again over a new
// one.
void Client::State::lose(std::string_view why) {
  const std::string reason(why);
  const bool stale = busy_ && reused_ && !parser_.started() && waiting_.front().repeatable;
  const bool needs_full_handshake =
      tls_ != nullptr && stream_ != nullptr && stream_->tls().failed_to_resume();
  const bool was_open = open_;
  const bool was_busy = busy_;
  disconnect();
  if (stale || needs_full_handshake || (was_open && !was_busy)) return;
  // No connection at all: nobody who waits will get further.
  std::vector<Pending> failed;
  if (was_open) {
    failed.push_back(std::move(waiting_.front()));
    waiting_.erase(waiting_.begin());
  } else {
    failed.swap(waiting_);
  }
  for (const Pending& each : failed)
    each.events->on_failed(reason);
}

void Client::State::on_alarm(port::Timer&) {
  if (stream_ == nullptr) return;
  if (open_ && !busy_) return disconnect();
  lose(open_ ? "request timed out" : "connection timed out");
}

Client::Client(port::Clock& clock,
               port::Network& network,
               port::Endpoint server,
               std::shared_ptr<const TlsClientContext> tls)
    : state_(std::make_unique<State>(clock, network, std::move(server), std::move(tls))) {}
Client::~Client() = default;
void Client::send(const Request& request, ClientEvents& events) {
  state_->send(request, events);
}
void Client::upgrade(const Request& request, DuplexEvents& events, IfStalled if_stalled) {
  state_->upgrade(request, events, if_stalled);
}

void Client::write(std::string_view bytes) {
  if (SecureStream* stream = state_->upgraded()) stream->write(bytes);
}

void Client::flush() {
  if (SecureStream* stream = state_->upgraded()) stream->send_now();
}

size_t Client::backlog() const {
  const SecureStream* stream = state_->upgraded();
  return stream == nullptr ? 0 : stream->unsent();
}

void Client::charge(const ClientCharge& charge) {
  state_->charge(charge);
}
void Client::repeat_all() {
  state_->repeat_all();
}
void Client::pause(bool paused) {
  state_->pause(paused);
}
bool Client::has_connected() const {
  return state_->has_connected();
}
void Client::close() {
  state_->close();
}

}  // namespace coracle::http
