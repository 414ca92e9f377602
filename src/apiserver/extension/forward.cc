// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/forward.h"

#include <algorithm>
#include <optional>

#include "apiserver/charges.h"
#include "apiserver/extension/html_links.h"
#include "apiserver/extension/outbound.h"
#include "apiserver/resources/pod_stream.h"
#include "base/bytes.h"
#include "base/limits.h"

namespace coracle::apiserver {
namespace {

// Of one connection only, or written anew on each (RFC 9110 7.6.1); and what we alone may know.
constexpr std::string_view kOwn[] = {
    "connection",          "keep-alive", "proxy-connection", "te",   "trailer",
    "transfer-encoding",   "upgrade",    "content-length",   "host", "authorization",
    "proxy-authorization", "expect"};
constexpr std::string_view kNotBack[] = {"connection", "keep-alive", "transfer-encoding",
                                         "upgrade",    "date",       "trailer"};
// What a client needs to leave HTTP.
constexpr std::string_view kToUpgrade[] = {"connection", "upgrade"};

template <size_t N>
bool is_among(const std::string_view (&names)[N], std::string_view name) {
  return std::ranges::find(names, name) != std::end(names);
}

class Forward final : public Stream, http::ClientEvents {
 public:
  Forward(Parts& parts,
          Exchange& exchange,
          std::unique_ptr<http::Client> client,
          std::string prefix)
      : parts_(parts),
        exchange_(exchange),
        client_(std::move(client)),
        prefix_(std::move(prefix)) {}
  ~Forward() override { parts_.outbound.retire(std::move(client_)); }

  void send(const http::Request& request) { client_->send(request, *this); }
  void on_drained() override { client_->pause(false); }

 private:
  void on_head(int status, const std::vector<http::Header>& headers) override;
  void on_body(std::string_view bytes) override {
    exchange_.response()->write(links_ ? links_->rewrite(bytes) : bytes);
    if (exchange_.response()->backlog() >= limits::kSendBufferBytesMax) client_->pause(true);
  }
  void on_end() override {
    if (links_) exchange_.response()->write(links_->rest());
    exchange_.response()->finish();
    exchange_.close();
  }
  void on_failed(std::string_view why) override {
    if (!begun_)
      return exchange_.fail(
          fail(Code::kUnavailable, join({"error trying to reach service: ", why})));
    exchange_.response()->abort();
    exchange_.close();
  }

  Parts& parts_;
  Exchange& exchange_;
  std::unique_ptr<http::Client> client_;
  const std::string prefix_;
  std::optional<HtmlLinks> links_;
  bool begun_ = false;
};

// A page that was packed is passed on as it is.
bool has_links(const std::vector<http::Header>& headers) {
  bool is_page = false;
  for (const http::Header& each : headers) {
    if (each.name == "content-encoding") return false;
    is_page = is_page || (each.name == "content-type" && each.value.starts_with("text/html"));
  }
  return is_page;
}

void Forward::on_head(int status, const std::vector<http::Header>& headers) {
  if (!prefix_.empty() && has_links(headers)) links_.emplace(prefix_);
  std::vector<http::Header> back;
  for (const http::Header& each : headers) {
    if (is_among(kNotBack, each.name) || (links_ && each.name == "content-length")) continue;
    back.push_back(each);
    // apimachinery pkg/util/proxy Transport.rewriteURL
    if (each.name == "location" && each.value.starts_with('/'))
      back.back().value = join({prefix_, each.value});
  }
  begun_ = true;
  exchange_.response()->start(status, back);
}

std::vector<http::Header> headers_of(const Request& request, const Forwarding& forwarding) {
  std::vector<http::Header> headers = forwarding.headers;
  const bool leaves = !request.http.header("upgrade").empty();
  for (const http::Header& each : request.http.headers) {
    const bool own = is_among(kOwn, each.name) && !(leaves && is_among(kToUpgrade, each.name));
    if (own || each.name.starts_with("x-remote-") || each.name.starts_with("impersonate-"))
      continue;
    headers.push_back(each);
  }
  headers.push_back({"x-forwarded-for", request.http.peer_address});
  headers.push_back({"x-forwarded-host", std::string(request.http.header("host"))});
  headers.push_back({"x-forwarded-proto", "https"});
  headers.push_back({"x-forwarded-uri", encode_path(request.http.path)});
  if (!forwarding.callee.host.empty() && !leaves)
    headers.push_back({"host", forwarding.callee.host});
  return headers;
}

}  // namespace

// The ports in the names of proxies stay readable, as clients write them.
std::string encode_path(std::string_view path) {
  std::string out;
  while (true) {
    const size_t end = path.find_first_of("/:");
    out += http::percent_encode(path.substr(0, end));
    if (end == std::string_view::npos) return out;
    out += path[end];
    path.remove_prefix(end + 1);
  }
}

Result<Next> forward(Parts& parts, Exchange& exchange, const Forwarding& forwarding) {
  const Request& request = exchange.request;
  if (exchange.response() == nullptr)
    return fail(Code::kBadRequest, "proxy requests require an HTTP connection");
  http::Request out;
  out.method = request.http.method;
  out.path = forwarding.path;
  out.query = request.http.query;
  out.headers = headers_of(request, forwarding);
  if (!request.http.header("upgrade").empty()) {
    auto tls = TRY(parts.outbound.trust(forwarding.callee));
    const streams::Agent agent{forwarding.callee.endpoint, std::move(tls), forwarding.callee.node};
    const std::string target = out.query.empty() ? out.path : join({out.path, "?", out.query});
    return relay(parts, exchange, {agent, target, out.headers});
  }
  out.body = request.http.body;
  std::unique_ptr<http::Client> client = TRY(parts.outbound.connect(forwarding.callee));
  client->charge({parts.budget.memory, exchange.charges()->owner(), 0, true});
  auto answer = std::make_unique<Forward>(parts, exchange, std::move(client), forwarding.prefix);
  answer->send(out);
  exchange.stream = std::move(answer);
  exchange.lasts();
  return Next::kDone;
}

}  // namespace coracle::apiserver
