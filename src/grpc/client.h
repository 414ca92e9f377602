// SPDX-License-Identifier: GPL-2.0-or-later
// A gRPC client without TLS, over a Unix socket or TCP: unary and server-streaming calls.
//
//   call_ = channel_.call("/pkg.Service/Method", request, seconds(10),
//                         [this](const Status& status, Message reply) { ... });
//
// Callbacks come from the event loop, never from inside a call into this module. They may destroy
// their Call, any other Call and the Channel.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "grpc/proto.h"
#include "grpc/status.h"
#include "port/clock.h"
#include "port/net.h"

namespace coracle::grpc {

class ClientSession;

// A call in progress. Destroying it cancels the call, and no callback follows.
class Call : port::Alarm {
 public:
  virtual ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  bool is_pending() const { return session_ != nullptr; }

 protected:
  explicit Call(bool is_unary) : is_unary_(is_unary) {}

 private:
  friend class ClientSession;
  friend class Channel;
  virtual void on_message(Message) {}
  virtual void on_done(const Status& status, Message reply) = 0;
  void on_alarm(port::Timer& timer) override;

  const bool is_unary_;
  int32_t id_ = 0;
  std::shared_ptr<ClientSession> session_;
  std::unique_ptr<port::Timer> deadline_;
};

class StreamListener {
 public:
  virtual void on_stream_message(Message message) = 0;  // valid during the call
  virtual void on_stream_end(const Status& status) = 0;

 protected:
  ~StreamListener() = default;
};

class ChannelListener {
 public:
  // A connection failed or was lost, with or without calls in progress. Those end afterwards.
  virtual void on_disconnected(std::string_view why) = 0;

 protected:
  ~ChannelListener() = default;
};

struct ChannelOptions {
  port::Endpoint server;  // with port 0, `host` is the path of a Unix socket
  std::string user_agent = "coracle";
  size_t message_bytes_max = size_t{16} << 20;  // as the kubelet
  ChannelListener* listener = nullptr;
};

// Connects at the first call, and again at the first call after a loss. It never repeats a call,
// and has no timer of its own. Calls may outlive it.
class Channel {
 public:
  Channel(port::Clock& clock, port::Network& network, ChannelOptions options);
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // Calls done(const Status&, Message) once. The reply is valid during that call, and empty unless
  // the status is OK. A timeout of 0 means none.
  template <class Done>
  [[nodiscard]] std::unique_ptr<Call> call(std::string_view method,
                                           const Writer& request,
                                           Duration timeout,
                                           Done done) {
    class Unary final : public Call {
     public:
      explicit Unary(Done given) : Call(true), done_(std::move(given)) {}

     private:
      void on_done(const Status& status, Message reply) override {
        Done moved = std::move(done_);  // it may destroy this call
        moved(status, reply);
      }
      Done done_;
    };
    return start(std::make_unique<Unary>(std::move(done)), method, request, timeout);
  }
  [[nodiscard]] std::unique_ptr<Call> stream(std::string_view method,
                                             const Writer& request,
                                             Duration timeout,
                                             StreamListener& listener);
  bool has_connected() const { return has_connected_; }  // at any time

 private:
  friend class ClientSession;
  std::unique_ptr<Call> start(std::unique_ptr<Call> call,
                              std::string_view method,
                              const Writer& request,
                              Duration timeout);

  port::Clock& clock_;
  port::Network& network_;
  const ChannelOptions options_;
  std::shared_ptr<ClientSession> session_;
  bool has_connected_ = false;
};

}  // namespace coracle::grpc
