// SPDX-License-Identifier: GPL-2.0-or-later
#include "grpc/server.h"

#include "grpc/session.h"

namespace coracle::grpc {

class Server::Connection final : public Session {
 public:
  Connection(Server& server, std::unique_ptr<port::Stream> stream)
      : Session(Role::kServer, kRequestBytesMax),
        server_(server) {
    stream_ = std::move(stream);
    stream_->listen_to(*this);
    on_connected();
  }

 private:
  void on_progress() override;
  void on_lost(const std::string&) override {
    std::erase_if(server_.connections_, [self = this](const auto& c) { return c.get() == self; });
  }
  Status handle(Rpc& rpc, Writer& reply);
  void answer(int32_t id, Rpc& rpc);

  Server& server_;
};

void Server::Connection::on_progress() {
  for (auto& [id, rpc] : rpcs_) {
    if (!rpc.answered && !rpc.closed && (rpc.ended || rpc.failure)) answer(id, rpc);
  }
  flush();
  std::erase_if(rpcs_, [](const auto& entry) { return entry.second.closed; });
}

Status Server::Connection::handle(Rpc& rpc, Writer& reply) {
  if (!rpc.is_grpc) return {StatusCode::kInvalidArgument, "the content-type is not gRPC's"};
  const std::optional<std::string> request = rpc.take_message();
  if (rpc.failure) return *rpc.failure;
  if (!request || !rpc.received.empty() || !Message(*request).is_valid())
    return {StatusCode::kInternal, "the request is not one valid protobuf message"};
  return server_.handler_.on_call(rpc.path, Message(*request), reply);
}

void Server::Connection::answer(int32_t id, Rpc& rpc) {
  rpc.answered = true;
  Writer reply;
  const Status status = handle(rpc, reply);
  const std::string code = std::to_string(static_cast<int>(status.code));
  const std::string message = encode_status_message(status.message);
  const nghttp2_nv headers[] = {
      header_field(":status", "200"), header_field("content-type", "application/grpc"),
      header_field("grpc-status", code), header_field("grpc-message", message)};
  if (!status.ok()) {  // a "Trailers-Only" response
    nghttp2_submit_response(http2_.get(), id, headers, std::size(headers), nullptr);
    return;
  }
  rpc.unsent = frame_message(reply.bytes());
  const nghttp2_data_provider body = body_provider();
  nghttp2_submit_response(http2_.get(), id, headers, 2, &body);
}

Server::Server(Handler& handler) : handler_(handler) {}

Server::~Server() = default;

Result<> Server::listen_local(port::Network& network, const std::string& path) {
  listener_.reset();
  listener_ = TRY(network.listen_local(path, *this));
  return {};
}

Result<port::Endpoint> Server::listen(port::Network& network, const port::Endpoint& at) {
  listener_.reset();
  listener_ = TRY(network.listen(at, *this));
  return listener_->local();
}

void Server::on_accept(std::unique_ptr<port::Stream> stream) {
  if (connections_.size() >= kConnectionsMax) connections_.erase(connections_.begin());
  connections_.push_back(std::make_unique<Connection>(*this, std::move(stream)));
}

}  // namespace coracle::grpc
