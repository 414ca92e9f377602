// SPDX-License-Identifier: GPL-2.0-or-later
#include "grpc/client.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/bytes.h"
#include "base/ip.h"
#include "grpc/response.h"
#include "http/http2_client.h"

namespace coracle::grpc {

namespace {

// No output is taken while so much is unsent. nghttp2 then ends the session of a server that keeps
// sending pings.
constexpr size_t kQueuedBytesMax = 16 * 1024;

class StreamingCall final : public Call {
 public:
  explicit StreamingCall(StreamListener& listener) : Call(false), listener_(listener) {}

 private:
  void on_message(Message message) override { listener_.on_stream_message(message); }
  void on_done(const Status& status, Message) override { listener_.on_stream_end(status); }

  StreamListener& listener_;
};

// The header's number has at most eight digits.
std::string timeout_text(Duration timeout) {
  constexpr int64_t kMost = 99'999'999;
  if (timeout.ms() <= kMost) return std::to_string(std::max<int64_t>(timeout.ms(), 1)) + "m";
  return std::to_string(std::min(timeout.seconds(), kMost)) + "S";
}

std::string authority_of(const port::Endpoint& server) {
  if (server.port == 0) return "localhost";
  return host_and_port(server.host, std::to_string(server.port));
}

}  // namespace

// One connection, shared by its channel and its calls. The HTTP client's events only fill each
// Response. Callbacks follow afterwards, so that they may start and destroy calls.
class ClientSession final : public port::StreamEvents,
                            public std::enable_shared_from_this<ClientSession> {
 public:
  explicit ClientSession(Channel& channel)
      : channel_(&channel),
        http2_("http", authority_of(channel.options_.server)) {
    const port::Endpoint& server = channel.options_.server;
    stream_ = server.port == 0 ? channel.network_.connect_local(server.host, *this)
                               : channel.network_.connect(server, *this);
  }

  void leave_channel() { channel_ = nullptr; }
  bool takes_calls() const;
  void start(Call& call, http::Request request);
  void remove(Call& call);
  void finish(Call& call, const Status& status, std::string_view reply);

 private:
  struct Rpc {
    Call& call;
    Response response;
    Handle stream = {};
  };
  void on_connected() override;
  void on_bytes(std::string_view bytes) override;
  void on_drained() override { advance(); }
  void on_closed(std::string_view cause) override;
  void advance();
  void flush();
  void deliver_all();
  void deliver(int32_t id);

  Channel* channel_;
  http::Http2Client http2_;
  std::unique_ptr<port::Stream> stream_;  // null once it is lost
  std::map<int32_t, Rpc> calls_;
  int32_t last_id_ = 0;
  bool is_connected_ = false;
};

// Cancelled calls would pile up on a connection that the server does not read.
bool ClientSession::takes_calls() const {
  return stream_ != nullptr && http2_.accepts_requests() && stream_->queued() <= kQueuedBytesMax;
}

void ClientSession::start(Call& call, http::Request request) {
  call.id_ = ++last_id_;
  call.session_ = shared_from_this();
  Rpc& rpc = calls_.emplace(call.id_, Rpc{call, Response(channel_->options_.message_bytes_max)})
                 .first->second;
  rpc.stream = http2_.send(std::move(request), rpc.response);
  flush();
}

// The caller holds a reference to the session.
void ClientSession::remove(Call& call) {
  calls_.erase(call.id_);
  call.deadline_.reset();
  call.session_.reset();
  flush();
}

void ClientSession::finish(Call& call, const Status& status, std::string_view reply) {
  remove(call);
  call.on_done(status, Message(reply));
}

void ClientSession::deliver(int32_t id) {
  for (auto found = calls_.find(id); found != calls_.end(); found = calls_.find(id)) {
    Call& call = found->second.call;
    Response& response = found->second.response;
    if (call.is_unary_ && response.messages().has_second_message())
      return finish(call, {StatusCode::kInternal, "a unary call got more than one response"}, {});
    if (call.is_unary_ && !response.has_ended()) return;  // The reply waits for the status.
    const std::optional<std::string> message = response.messages().take();
    if (message && !Message(*message).is_valid())
      return finish(call, {StatusCode::kInternal, "the response is not valid protobuf"}, {});
    if (message && !call.is_unary_) {
      call.on_message(Message(*message));
      continue;
    }
    if (!response.has_ended()) return;
    Status status = response.status();
    if (status.ok() && (!response.messages().empty() || (call.is_unary_ && !message)))
      status = {StatusCode::kInternal, "the response is missing or truncated"};
    return finish(call, status, status.ok() && message ? std::string_view(*message) : "");
  }
}

void ClientSession::deliver_all() {
  const std::shared_ptr<ClientSession> alive = shared_from_this();
  std::vector<int32_t> ids;
  ids.reserve(calls_.size());
  for (const auto& [id, rpc] : calls_)
    ids.push_back(id);
  for (const int32_t id : ids)
    deliver(id);
}

void ClientSession::flush() {
  if (!is_connected_ || stream_ == nullptr || stream_->queued() > kQueuedBytesMax) return;
  std::string out;
  for (auto part = http2_.next_output(); part && !part->empty(); part = http2_.next_output())
    out += *part;
  if (!out.empty()) stream_->send(std::move(out));
}

void ClientSession::on_connected() {
  if (channel_ != nullptr) channel_->has_connected_ = true;
  is_connected_ = true;
  flush();
}

void ClientSession::on_bytes(std::string_view bytes) {
  if (const Result<> received = http2_.receive(bytes); !received)
    return on_closed(received.error().message);
  advance();
}

void ClientSession::advance() {
  flush();
  if (http2_.has_ended()) return on_closed("the peer ended the session or does not speak HTTP/2");
  deliver_all();
}

void ClientSession::on_closed(std::string_view cause) {
  const std::shared_ptr<ClientSession> alive = shared_from_this();
  const std::string why(cause);  // The stream may own the text.
  stream_.reset();
  if (Channel* channel = std::exchange(channel_, nullptr)) {
    channel->session_.reset();
    if (channel->options_.listener != nullptr) channel->options_.listener->on_disconnected(why);
  }
  deliver_all();  // The last bytes may have completed a call.
  const Status lost{StatusCode::kUnavailable,
                    join({is_connected_ ? "connection lost: " : "cannot connect: ", why})};
  while (!calls_.empty())
    finish(calls_.begin()->second.call, lost, {});
}

Call::~Call() {
  if (const std::shared_ptr<ClientSession> session = session_) session->remove(*this);
}

void Call::on_alarm(port::Timer&) {
  const std::shared_ptr<ClientSession> session = session_;
  session->finish(*this, {StatusCode::kDeadlineExceeded, "context deadline exceeded"}, {});
}

Channel::Channel(port::Clock& clock, port::Network& network, ChannelOptions options)
    : clock_(clock),
      network_(network),
      options_(std::move(options)) {}

Channel::~Channel() {
  if (session_ != nullptr) session_->leave_channel();
}

std::unique_ptr<Call> Channel::stream(std::string_view method,
                                      const Writer& request,
                                      Duration timeout,
                                      StreamListener& listener) {
  return start(std::make_unique<StreamingCall>(listener), method, request, timeout);
}

std::unique_ptr<Call> Channel::start(std::unique_ptr<Call> call,
                                     std::string_view method,
                                     const Writer& request,
                                     Duration timeout) {
  // After a GOAWAY, the calls in progress keep the old connection.
  if (session_ != nullptr && !session_->takes_calls()) std::exchange(session_, {})->leave_channel();
  if (session_ == nullptr) session_ = std::make_shared<ClientSession>(*this);
  http::Request post;
  post.method = "POST";
  post.path = method;
  post.headers = {{"content-type", std::string(kContentType)},
                  {"user-agent", options_.user_agent},
                  {"te", "trailers"}};
  post.body = frame_message(request.bytes());
  const bool has_deadline = timeout.ns > 0;
  if (has_deadline) post.headers.push_back({"grpc-timeout", timeout_text(timeout)});
  session_->start(*call, std::move(post));
  if (has_deadline) {
    call->deadline_ = clock_.timer(*call);
    call->deadline_->arm(clock_.now() + timeout);
  }
  return call;
}

}  // namespace coracle::grpc
