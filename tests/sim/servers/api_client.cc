// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/api_client.h"

#include <utility>

#include "base/log.h"

namespace coracle::sim {

http::Request api_request(std::string_view method, const std::string& path, std::string body) {
  http::Request request;
  request.method = method;
  const size_t query = path.find('?');
  if (query != path.npos) request.query = path.substr(query + 1);
  request.path = path.substr(0, query);
  const char* patch =
      body.starts_with('[') ? "application/json-patch+json" : "application/merge-patch+json";
  request.headers = {{"content-type", method == "PATCH" ? patch : "application/json"}};
  request.body = std::move(body);
  return request;
}

struct ApiClient::Call final : http::ClientEvents {
  Call(ApiClient& owner, http::Request asked, Receiver& to)
      : client(owner),
        request(std::move(asked)),
        receiver(&to) {}

  void on_head(int status, const std::vector<http::Header>&) override { reply.status = status; }
  void on_body(std::string_view bytes) override {
    reply.body += bytes;
    if (receiver != nullptr) receiver->on_partial(reply);
  }
  void on_end() override {
    LOG(kDebug, "sim: answered", kv("server", reply.server + 1), kv("method", request.method),
        kv("path", request.path), kv("query", request.query), kv("status", reply.status));
    over = true;
    client.schedule();
    if (receiver != nullptr) std::exchange(receiver, nullptr)->on_reply(reply);
  }
  void on_failed(std::string_view) override {
    reply.status = 0;
    on_end();
  }

  ApiClient& client;
  http::Request request;
  Receiver* receiver;
  Reply reply;
  bool sent = false;
  Handle stream;
  bool over = false;
};

struct ApiClient::Connection final : http::ChannelEvents {
  Connection(ApiClient& owner, const std::string& host)
      : client(owner),
        channel(owner.machine_.clock(),
                owner.machine_.network(),
                {host, kHttpsPort},
                owner.tls_,
                *this) {}
  void on_channel_open() override { client.schedule(); }
  void on_channel_closed(std::string_view) override {
    closed = true;
    client.schedule();
  }

  ApiClient& client;
  http::Channel channel;
  bool closed = false;
};

ApiClient::ApiClient(port_sim::Machine& machine,
                     std::vector<std::string> servers,
                     std::shared_ptr<const http::TlsClientContext> tls)
    : machine_(machine),
      servers_(std::move(servers)),
      tls_(std::move(tls)),
      timer_(machine.clock().timer(*this)),
      connections_(servers_.size()) {}

ApiClient::~ApiClient() = default;

void ApiClient::send(size_t server, http::Request request, Receiver& receiver) {
  calls_.emplace_back(*this, std::move(request), receiver).reply.server = server;
  schedule();
}

void ApiClient::forget(Receiver& receiver) {
  for (Call& call : calls_) {
    if (call.receiver != &receiver) continue;
    call.stream.cancel();
    call.receiver = nullptr;
    call.over = true;
  }
}

void ApiClient::on_alarm(port::Timer&) {
  for (Call& call : calls_) {
    if (!call.over && !call.sent) dispatch(call);
  }
  std::erase_if(calls_, [](const Call& call) { return call.over; });
  for (std::unique_ptr<Connection>& connection : connections_) {
    if (connection != nullptr && connection->closed) connection.reset();
  }
}

void ApiClient::dispatch(Call& call) {
  std::unique_ptr<Connection>& connection = connections_[call.reply.server];
  if (connection == nullptr)
    connection = std::make_unique<Connection>(*this, servers_[call.reply.server]);
  if (connection->closed) return call.on_failed("no connection");
  if (!connection->channel.open()) return;
  call.sent = true;
  call.stream = connection->channel.send(call.request, call);
}

}  // namespace coracle::sim
