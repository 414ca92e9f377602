// SPDX-License-Identifier: GPL-2.0-or-later
#include "grpc/client.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/bytes.h"
#include "grpc/session.h"

namespace coracle::grpc {

namespace {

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
  const bool is_ip6 = server.host.find(':') != std::string::npos;
  return join({is_ip6 ? "[" : "", server.host, is_ip6 ? "]:" : ":", std::to_string(server.port)});
}

Status final_status(const Rpc& rpc) {
  if (rpc.failure) return *rpc.failure;
  if (rpc.status) return {rpc.status->code, rpc.status_message};
  if (rpc.http_status == "200" && rpc.is_grpc)
    return {StatusCode::kInternal, "the server ended the stream without a status"};
  return {rpc.http_status == "404" ? StatusCode::kUnimplemented : StatusCode::kUnknown,
          join({"the response is not gRPC: HTTP status ", rpc.http_status})};
}

}  // namespace

// Shared by its channel and its calls.
class ClientSession final : public Session, public std::enable_shared_from_this<ClientSession> {
 public:
  explicit ClientSession(Channel& channel)
      : Session(Role::kClient, channel.options_.message_bytes_max),
        channel_(&channel) {
    const port::Endpoint& server = channel.options_.server;
    stream_ = server.port == 0 ? channel.network_.connect_local(server.host, *this)
                               : channel.network_.connect(server, *this);
  }

  void leave_channel() { channel_ = nullptr; }
  bool takes_calls() const {
    return stream_ != nullptr && nghttp2_session_check_request_allowed(http2_.get()) != 0;
  }
  void start(Call& call, std::span<const nghttp2_nv> headers, std::string_view request);
  void remove(Call& call);
  void finish(Call& call, const Status& status, std::string_view reply);

 private:
  void on_connected() override {
    if (channel_ != nullptr) channel_->has_connected_ = true;
    Session::on_connected();
  }
  void on_progress() override;
  void on_lost(const std::string& why) override;
  void deliver(int32_t id);

  Channel* channel_;
  std::map<int32_t, Call*> calls_;
};

void ClientSession::start(Call& call,
                          std::span<const nghttp2_nv> headers,
                          std::string_view request) {
  const nghttp2_data_provider body = body_provider();
  call.id_ =
      nghttp2_submit_request(http2_.get(), nullptr, headers.data(), headers.size(), &body, nullptr);
  ASSERT(call.id_ > 0);  // takes_calls() has checked that a stream ID is left
  call.session_ = shared_from_this();
  calls_[call.id_] = &call;
  rpcs_[call.id_].unsent = frame_message(request);
  flush();
}

// The caller holds a reference to the session.
void ClientSession::remove(Call& call) {
  if (!rpcs_[call.id_].closed)
    nghttp2_submit_rst_stream(http2_.get(), NGHTTP2_FLAG_NONE, call.id_, NGHTTP2_CANCEL);
  rpcs_.erase(call.id_);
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
  while (calls_.contains(id)) {
    Call& call = *calls_[id];
    Rpc& rpc = rpcs_[id];
    // A unary reply waits in the buffer for the status.
    std::optional<std::string> message;
    if (!call.is_unary_ || rpc.ended) message = rpc.take_message();
    if (message && !Message(*message).is_valid())
      rpc.failure = {StatusCode::kInternal, "the response is not valid protobuf"};
    if (message && !call.is_unary_ && !rpc.failure) {
      call.on_message(Message(*message));
      continue;
    }
    if (call.is_unary_ && !rpc.ended && rpc.has_second_message())
      rpc.failure = {StatusCode::kInternal, "a unary call got more than one response"};
    if (!rpc.ended && !rpc.failure) return;
    Status status = final_status(rpc);
    if (status.ok() && (!rpc.received.empty() || (call.is_unary_ && !message)))
      status = {StatusCode::kInternal, "the response is missing, truncated or repeated"};
    return finish(call, status, status.ok() && message ? std::string_view(*message) : "");
  }
}

void ClientSession::on_progress() {
  const std::shared_ptr<ClientSession> alive = shared_from_this();
  std::vector<int32_t> ids;
  ids.reserve(calls_.size());
  for (const auto& [id, call] : calls_)
    ids.push_back(id);
  for (const int32_t id : ids)
    deliver(id);
}

void ClientSession::on_lost(const std::string& why) {
  const std::shared_ptr<ClientSession> alive = shared_from_this();
  if (Channel* channel = std::exchange(channel_, nullptr)) {
    channel->session_.reset();
    if (channel->options_.listener != nullptr) channel->options_.listener->on_disconnected(why);
  }
  on_progress();  // the last bytes may have completed a call
  const Status lost{StatusCode::kUnavailable,
                    join({connected_ ? "connection lost: " : "cannot connect: ", why})};
  while (!calls_.empty())
    finish(*calls_.begin()->second, lost, {});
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
  const std::string authority = authority_of(options_.server);
  const std::string limit = timeout_text(timeout);
  const nghttp2_nv headers[] = {header_field(":method", "POST"),
                                header_field(":scheme", "http"),
                                header_field(":path", method),
                                header_field(":authority", authority),
                                header_field("content-type", "application/grpc"),
                                header_field("user-agent", options_.user_agent),
                                header_field("te", "trailers"),
                                header_field("grpc-timeout", limit)};
  const bool has_deadline = timeout.ns > 0;
  session_->start(*call, std::span(headers, std::size(headers) - (has_deadline ? 0 : 1)),
                  request.bytes());
  if (has_deadline) {
    call->deadline_ = clock_.timer(*call);
    call->deadline_->arm(clock_.now() + timeout);
  }
  return call;
}

}  // namespace coracle::grpc
