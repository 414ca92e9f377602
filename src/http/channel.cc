// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/channel.h"

#include <algorithm>

#include "base/ip.h"
#include "base/limits.h"
#include "http/http2_client.h"
#include "http/tls/secure_stream.h"

namespace coracle::http {
namespace {

constexpr Duration kOpenTimeout = seconds(4);  // TCP and TLS; a small board computes for a while
constexpr Duration kQuietMax = seconds(8);     // then the server is asked for a sign of life
constexpr Duration kQuietAsking = seconds(1);  // likewise while an answer is awaited
constexpr Duration kEchoTimeout = seconds(2);

}  // namespace

class Channel::State final : SecureEvents, port::Alarm {
 public:
  State(port::Clock& clock,
        port::Network& network,
        port::Endpoint server,
        std::shared_ptr<const TlsClientContext> tls,
        ChannelEvents& events);

  Handle send(Request request, ClientEvents& events);
  Handle open_duplex(const std::vector<Header>& headers, DuplexEvents& events);
  void write(const DuplexEvents& events, std::string_view bytes);
  size_t backlog(const DuplexEvents& events) const { return http2_.backlog(events); }
  void ping_after(Duration quiet) { quiet_max_ = quiet; }
  bool open() const { return open_ && !over_; }
  port::Endpoint peer() const { return stream_.peer(); }
  TlsFailure tls_failure() const { return stream_.tls().failure(); }
  void lose(std::string_view why);

 private:
  void on_open() override;
  void on_plain(std::string_view bytes) override;
  void on_turn() override;
  void on_sent() override { stream_.wake(); }
  void on_ended(std::string_view why) override { lose(why); }
  void on_alarm(port::Timer& timer) override;

  void on_request_cancelled();
  void begin_request();
  void watch_over();

  port::Clock& clock_;
  const port::Endpoint server_;
  ChannelEvents& events_;
  std::unique_ptr<port::Timer> timer_;
  SecureStream stream_;
  Http2Client http2_;
  Mono quiet_since_;
  Duration quiet_max_ = kQuietMax;
  bool echo_awaited_ = false;
  bool open_ = false;
  bool over_ = false;
};

Channel::State::State(port::Clock& clock,
                      port::Network& network,
                      port::Endpoint server,
                      std::shared_ptr<const TlsClientContext> tls,
                      ChannelEvents& events)
    : clock_(clock),
      server_(std::move(server)),
      events_(events),
      timer_(clock.timer(*this)),
      stream_(
          clock, std::make_unique<TlsSession>(std::move(tls), clock.trusted(), TlsTicket()), *this),
      http2_("https",
             host_and_port(server_.host, std::to_string(server_.port)),
             {this, &State::on_request_cancelled}) {
  stream_.connect(network, server_);
  timer_->arm(clock.now() + kOpenTimeout);
}

void Channel::State::on_open() {
  if (over_) return;
  if (!stream_.tls().chose_http2()) return lose("the server does not support HTTP/2");
  stream_.tls().remember();
  open_ = true;
  quiet_since_ = clock_.now();
  stream_.wake();
  watch_over();
  events_.on_channel_open();
}

void Channel::State::begin_request() {
  if (!http2_.awaits_response()) quiet_since_ = clock_.now();
  stream_.wake();
}

Handle Channel::State::send(Request request, ClientEvents& events) {
  if (!open()) return {};
  begin_request();
  Handle handle = http2_.send(std::move(request), events);
  watch_over();
  return handle;
}

Handle Channel::State::open_duplex(const std::vector<Header>& headers, DuplexEvents& events) {
  if (!open()) return {};
  begin_request();
  Handle handle = http2_.open_duplex(headers, events);
  watch_over();
  return handle;
}

void Channel::State::write(const DuplexEvents& events, std::string_view bytes) {
  if (!open()) return;
  http2_.write(events, bytes);
  stream_.wake();
}

void Channel::State::on_request_cancelled() {
  if (open()) stream_.wake();
}

void Channel::State::on_plain(std::string_view bytes) {
  if (!open()) return;
  quiet_since_ = clock_.now();
  echo_awaited_ = false;
  if (const Result<> received = http2_.receive(bytes); !received)
    return lose(received.error().message);
  stream_.wake();
}

void Channel::State::on_turn() {
  if (!open()) return;
  while (stream_.unsent() < limits::kSendBufferBytesMax) {
    const Result<std::string_view> output = http2_.next_output();
    if (!output) return lose(output.error().message);
    if (output->empty()) break;
    stream_.write(*output);
  }
  http2_.report_sent();
  if (http2_.has_ended()) lose("the server closed the connection (HTTP/2 GOAWAY)");
}

void Channel::State::watch_over() {
  if (echo_awaited_) return;
  const Mono at = quiet_since_ + (http2_.awaits_response() ? kQuietAsking : quiet_max_);
  timer_->arm(std::max(at, clock_.now() + milliseconds(1)));
}

void Channel::State::on_alarm(port::Timer&) {
  if (over_) return;
  if (!open_) return lose("connection timed out");
  if (echo_awaited_) return lose("the server did not respond to the HTTP/2 ping");
  const Duration quiet = clock_.now() - quiet_since_;
  if (quiet < (http2_.awaits_response() ? kQuietAsking : quiet_max_)) return watch_over();
  http2_.ping();
  stream_.wake();
  echo_awaited_ = true;
  timer_->arm(clock_.now() + kEchoTimeout);
}

void Channel::State::lose(std::string_view why) {
  if (over_) return;
  over_ = true;
  timer_->disarm();
  const std::string reason(why);
  http2_.fail_all(reason);
  stream_.finish();
  events_.on_channel_closed(reason);
}

Channel::Channel(port::Clock& clock,
                 port::Network& network,
                 port::Endpoint server,
                 std::shared_ptr<const TlsClientContext> tls,
                 ChannelEvents& events)
    : state_(std::make_unique<State>(clock, network, std::move(server), std::move(tls), events)) {}
Channel::~Channel() = default;
Handle Channel::send(Request request, ClientEvents& events) {
  if (!mark_.name.empty()) request.headers.push_back(mark_);
  return state_->send(std::move(request), events);
}
Handle Channel::open_duplex(DuplexEvents& events) {
  std::vector<Header> headers;
  if (!mark_.name.empty()) headers.push_back(mark_);
  return state_->open_duplex(headers, events);
}
void Channel::write(const DuplexEvents& events, std::string_view bytes) {
  state_->write(events, bytes);
}
size_t Channel::backlog(const DuplexEvents& events) const {
  return state_->backlog(events);
}
void Channel::ping_after(Duration quiet) {
  state_->ping_after(quiet);
}
bool Channel::open() const {
  return state_->open();
}
TlsFailure Channel::tls_failure() const {
  return state_->tls_failure();
}
port::Endpoint Channel::peer() const {
  return state_->peer();
}
void Channel::close(std::string_view why) {
  state_->lose(why);
}

}  // namespace coracle::http
