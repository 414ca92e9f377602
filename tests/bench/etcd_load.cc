// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/bench/etcd_load.h"

#include <utility>

#include <unistd.h>

#include "base/bytes.h"
#include "grpc/client.h"
#include "http/tls/secure_stream.h"

namespace coracle::bench {
namespace {

constexpr std::string_view kPutMethod = "/etcdserverpb.KV/Put";
constexpr std::string_view kRangeMethod = "/etcdserverpb.KV/Range";
constexpr Duration kEtcdTimeout = seconds(30);

// grpc::Channel speaks no TLS, so it gets a network that does. Its connections last as long as it.
class TlsNetwork final : public port::Network {
 public:
  TlsNetwork(port_linux::Machine& machine, const Target& target)
      : machine_(machine),
        target_(target) {}

  std::unique_ptr<port::Stream> connect(const port::Endpoint& to,
                                        port::StreamEvents& events) override {
    Tls& tls = *connections_.emplace_back(std::make_unique<Tls>(machine_, target_, events));
    tls.stream.connect(machine_.network(), to);
    return std::make_unique<Handle>(tls);
  }
  std::unique_ptr<port::Stream> connect_local(const std::string& path,
                                              port::StreamEvents& events) override {
    return machine_.network().connect_local(path, events);
  }
  Result<std::unique_ptr<port::Listener>> listen(const port::Endpoint&, port::Acceptor&) override {
    return fail(Code::kInternal, "a client does not listen");
  }
  Result<std::unique_ptr<port::Listener>> listen_local(const std::string&,
                                                       port::Acceptor& acceptor) override {
    return listen({}, acceptor);
  }

 private:
  struct Tls final : http::SecureEvents {
    Tls(port_linux::Machine& machine, const Target& target, port::StreamEvents& listener)
        : events(&listener),
          stream(machine.clock(),
                 std::make_unique<http::TlsSession>(
                     target.tls_http2, machine.clock().wall(), http::TlsTicket()),
                 *this) {}
    void on_open() override {
      is_open = true;
      if (!early.empty()) stream.write(std::exchange(early, {}));
      if (events != nullptr) events->on_connected();
    }
    void on_plain(std::string_view bytes) override {
      if (events != nullptr) events->on_bytes(bytes);
    }
    void on_turn() override {}
    void on_sent() override {}
    void on_ended(std::string_view why) override {
      if (events != nullptr) events->on_closed(why);
    }

    port::StreamEvents* events;
    http::SecureStream stream;
    bool is_open = false;
    std::string early;  // sent before the end of the handshake
  };

  class Handle final : public port::Stream {
   public:
    explicit Handle(Tls& tls) : tls_(tls) {}
    ~Handle() override { tls_.events = nullptr; }
    void listen_to(port::StreamEvents& events) override { tls_.events = &events; }
    void send(std::string bytes) override {
      if (tls_.is_open) return tls_.stream.write(bytes);
      tls_.early += bytes;
    }
    size_t queued() const override { return 0; }  // a client has one call under way
    void pause_reading(bool paused) override { tls_.stream.pause(paused); }
    void finish() override { tls_.stream.finish(); }
    port::Endpoint peer() const override { return {}; }

   private:
    Tls& tls_;
  };

  port_linux::Machine& machine_;
  const Target& target_;
  std::vector<std::unique_ptr<Tls>> connections_;
};

class EtcdLoad {
 public:
  EtcdLoad(port_linux::Machine& machine,
           const Target& target,
           const LoadOptions& options,
           EtcdCall call,
           size_t value_bytes)
      : machine_(machine),
        options_(options),
        call_(call),
        value_(value_bytes, 'x'),
        network_(machine, target) {
    for (size_t i = 0; i < options.clients; ++i)
      clients_.push_back(std::make_unique<EtcdClient>(*this, target.server));
  }

  Measurement run() {
    for (const auto& client : clients_) {
      client->open();
      machine_.run();
    }
    forget_peak(machine_.disk(), options_.server_pid);
    measured_.before = cost_of(machine_.disk(), options_.server_pid, options_.device);
    const double begin = now_us();
    for (const auto& client : clients_)
      client->send_next();
    machine_.run();
    measured_.seconds = (now_us() - begin) / 1e6;
    measured_.after = cost_of(machine_.disk(), options_.server_pid, options_.device);
    return std::move(measured_);
  }

 private:
  class EtcdClient final : port::Alarm {
   public:
    EtcdClient(EtcdLoad& load, const port::Endpoint& server)
        : load_(load),
          channel_(load.machine_.clock(), load.network_, {server}),
          timer_(load.machine_.clock().timer(*this)) {}

    void open() {
      grpc::Writer request;
      request.text(1, "read");
      if (!is_put()) request.text(2, load_.value_);
      call_ = channel_.call(is_put() ? kRangeMethod : kPutMethod, request, kEtcdTimeout,
                            [this](const grpc::Status&, grpc::Message) { load_.machine_.stop(); });
    }

    void send_next() {
      if (load_.begun_ == load_.options_.operations) return;
      const std::string index = std::to_string(load_.begun_++);
      grpc::Writer request;
      request.text(1, is_put() ? join({"bench/", load_.process_, "-", index}) : "read");
      if (is_put()) request.text(2, load_.value_);
      sent_us_ = now_us();
      call_ = channel_.call(
          is_put() ? kPutMethod : kRangeMethod, request, kEtcdTimeout,
          [this](const grpc::Status& status, grpc::Message reply) { on_reply(status, reply); });
    }

   private:
    bool is_put() const { return load_.call_ == EtcdCall::kPut; }
    void on_alarm(port::Timer&) override { send_next(); }

    void on_reply(const grpc::Status& status, grpc::Message reply) {
      Measurement& measured = load_.measured_;
      if (status.ok() && (is_put() || reply.message(2).text(5) == load_.value_))
        measured.latencies_us.push_back(now_us() - sent_us_);
      else if (measured.failed++ == 0)
        measured.failure = status.ok() ? "the value is wrong" : status.text();
      if (measured.latencies_us.size() + measured.failed == load_.options_.operations)
        return load_.machine_.stop();
      if (load_.options_.pause_ms == 0) return send_next();
      timer_->arm(load_.machine_.clock().now() + milliseconds(load_.options_.pause_ms));
    }

    EtcdLoad& load_;
    grpc::Channel channel_;
    std::unique_ptr<port::Timer> timer_;
    std::unique_ptr<grpc::Call> call_;
    double sent_us_ = 0;
  };

  port_linux::Machine& machine_;
  const LoadOptions options_;
  const EtcdCall call_;
  const std::string value_;
  const std::string process_ = std::to_string(::getpid());
  TlsNetwork network_;
  std::vector<std::unique_ptr<EtcdClient>> clients_;
  size_t begun_ = 0;
  Measurement measured_;
};

}  // namespace

Measurement run_etcd_load(port_linux::Machine& machine,
                          const Target& target,
                          const LoadOptions& options,
                          EtcdCall call,
                          size_t value_bytes) {
  return EtcdLoad(machine, target, options, call, value_bytes).run();
}

}  // namespace coracle::bench
