// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/blocking_client.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "base/ip.h"
#include "http/blocking_connection.h"
#include "http/syntax.h"

namespace coracle::http {
namespace {

constexpr Duration kConnectTimeout = seconds(15);
constexpr size_t kKeptMax = 3;

std::string proxy_authorization(const Url& proxy) {
  if (proxy.user_info.empty()) return {};
  return join({"Proxy-Authorization: Basic ", base64(proxy.user_info), "\r\n"});
}

// A proxy receives plain HTTP with an absolute target; TLS goes through a tunnel.
Result<std::string> serialize(const ClientRequest& request, const std::optional<Url>& proxy) {
  const bool forwarded = proxy && !request.url.tls;
  std::string out = join({request.method, " ", forwarded ? request.url.origin() : "",
                          request.url.target, " HTTP/1.1\r\nHost: ", request.url.authority(),
                          "\r\n", forwarded ? proxy_authorization(*proxy) : ""});
  for (const Header& each : request.headers) {
    if (!is_field_value(each.value))
      return fail(Code::kBadRequest, join({"control character in the header ", each.name}));
    out += join({each.name, ": ", each.value, "\r\n"});
  }
  const uint64_t length =
      request.streamed_body ? request.streamed_body->size() : request.body.size();
  if (length > 0) out += join({"Content-Length: ", std::to_string(length), "\r\n"});
  return join({out, "\r\n", request.body});
}

Result<> open_tunnel(BlockingConnection& connection, const Url& url, const Url& proxy) {
  const std::string to = host_and_port(url.host, std::to_string(url.port));
  TRY(connection.exchange(
      join({"CONNECT ", to, " HTTP/1.1\r\nHost: ", to, "\r\n", proxy_authorization(proxy), "\r\n"}),
      true));
  const int status = connection.response().status();
  if (status / 100 == 2) return {};
  return fail(Code::kUnavailable,
              join({"CONNECT ", to, " was refused with status ", std::to_string(status),
                    status == 407 ? " (proxy authentication required)" : ""}));
}

}  // namespace

std::string_view ResponseHead::header(std::string_view lower_name) const {
  const auto found = std::ranges::find(headers, lower_name, &Header::name);
  return found == headers.end() ? std::string_view() : found->value;
}

BlockingClient::BlockingClient(port::JobContext& worker,
                               ProxySettings proxies,
                               TlsPolicy& tls,
                               Wall now)
    : worker_(worker),
      proxies_(std::move(proxies)),
      tls_(tls),
      created_wall_(now),
      created_(worker.now()) {}

BlockingClient::~BlockingClient() = default;

Result<ResponseHead> BlockingClient::send(const ClientRequest& request) {
  const std::optional<Url> proxy = TRY(proxies_.proxy_for(request.url));
  const std::string bytes = TRY(serialize(request, proxy));
  const bool head_only = request.method == "HEAD";
  std::unique_ptr<BlockingConnection> connection = take_kept(request.url.origin());
  if (connection != nullptr) {
    connection->set_deadline(request.deadline);
    Result<> exchanged = connection->exchange(bytes, head_only, request.streamed_body);
    if (!exchanged && exchanged.error().code == Code::kTimeout) return std::move(exchanged).error();
    if (!exchanged) connection.reset();
  }
  if (connection == nullptr) {
    connection = TRY(connect(request, proxy));
    TRY(connection->exchange(bytes, head_only, request.streamed_body));
  }
  ResponseHead head{connection->response().status(), connection->response().headers()};
  kept_.push_back({request.url.origin(), std::move(connection)});
  return head;
}

std::unique_ptr<BlockingConnection> BlockingClient::take_kept(const std::string& origin) {
  std::erase_if(kept_, [](const Kept& each) { return !each.connection->is_reusable(); });
  std::unique_ptr<BlockingConnection> connection;
  if (const auto found = std::ranges::find(kept_, origin, &Kept::origin); found != kept_.end()) {
    connection = std::move(found->connection);
    kept_.erase(found);
  }
  if (kept_.size() >= kKeptMax) kept_.erase(kept_.begin());
  return connection;
}

Result<std::unique_ptr<BlockingConnection>> BlockingClient::open_socket(
    const ClientRequest& request, const std::optional<Url>& proxy) {
  const Url& url = request.url;
  const Url& next = proxy ? *proxy : url;
  const std::string peer = join({proxy ? "proxy " : "", next.authority()});
  auto connection = std::make_unique<BlockingConnection>(
      worker_,
      TRY(worker_.connect({next.host, next.port}, kConnectTimeout).with("connect to " + peer)));
  connection->set_deadline(request.deadline);
  if (url.tls && proxy) TRY(open_tunnel(*connection, url, *proxy).with(peer));
  return connection;
}

Result<std::unique_ptr<BlockingConnection>> BlockingClient::connect(
    const ClientRequest& request, const std::optional<Url>& proxy) {
  const Url& url = request.url;
  std::unique_ptr<BlockingConnection> connection = TRY(open_socket(request, proxy));
  if (!url.tls) return connection;
  std::shared_ptr<const TlsClientContext> context;
  {
    TlsClientOptions options = TRY(tls_.tls_options(url));
    if (options.server_name.empty()) options.server_name = url.host;
    options.single_use = true;
    context = TRY(make_tls_client(options, worker_.random()));
  }
  Result<> started =
      connection->start_tls(std::make_unique<TlsSession>(std::move(context), wall(), TlsTicket()));
  if (std::unique_ptr<TlsSession> session = connection->tls().second_attempt()) {
    connection = TRY(open_socket(request, proxy));
    started = connection->start_tls(std::move(session));
  }
  TRY(std::move(started).with("TLS handshake"));
  return connection;
}

Result<size_t> BlockingClient::read(char* out, size_t bytes) {
  ASSERT(!kept_.empty());
  return kept_.back().connection->read_body(out, bytes);
}

Result<std::string> BlockingClient::read_whole(size_t bytes_max) {
  std::string body;
  std::array<char, 4096> buffer;
  while (const size_t got = TRY(read(buffer.data(), buffer.size()))) {
    if (got > bytes_max - body.size())
      return fail(Code::kTooLarge,
                  join({"the response is larger than ", std::to_string(bytes_max), " bytes"}));
    body.append(buffer.data(), got);
  }
  return body;
}

}  // namespace coracle::http
