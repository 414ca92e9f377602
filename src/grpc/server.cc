// SPDX-License-Identifier: GPL-2.0-or-later
#include "grpc/server.h"

#include "grpc/framing.h"

namespace coracle::grpc {

Result<> Server::listen_local(port::Network& network, const std::string& path) {
  listener_.reset();
  listener_ = TRY(network.listen_local(path, *this));
  return {};
}

void Server::on_accept(std::unique_ptr<port::Stream> stream) {
  http_.serve_local(std::move(stream), owner_);
}

Status Server::handle(const http::Request& request, Writer& reply) {
  if (!request.header("content-type").starts_with(kContentType))
    return {StatusCode::kInvalidArgument, "the content-type is not gRPC's"};
  MessageReader reader(kRequestBytesMax);
  reader.add(request.body);
  const std::optional<std::string> message = reader.take();
  if (reader.failure()) return *reader.failure();
  if (!message || !reader.empty() || !Message(*message).is_valid())
    return {StatusCode::kInternal, "the request is not one valid protobuf message"};
  return handler_.on_call(request.path, Message(*message), reply);
}

void Server::on_request(http::Request&& request, http::Response& response) {
  Writer reply;
  const Status status = handle(request, reply);
  const http::Header headers[] = {{"content-type", std::string(kContentType)}};
  response.start(200, headers);
  if (status.ok()) response.write(frame_message(reply.bytes()));
  response.add_trailer({"grpc-status", std::to_string(static_cast<int>(status.code))});
  if (!status.ok()) response.add_trailer({"grpc-message", encode_status_message(status.message)});
  response.finish();
}

}  // namespace coracle::grpc
