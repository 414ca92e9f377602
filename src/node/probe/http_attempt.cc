// SPDX-License-Identifier: GPL-2.0-or-later
// A GET, over TLS or plain. Nobody's certificate is checked: a probe tells no secrets. Redirects
// are followed as long as they stay at the same host (upstream pkg/probe/http).
#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/ip.h"
#include "http/client.h"
#include "http/syntax.h"
#include "http/url.h"
#include "node/probe/late_attempt.h"

namespace coracle::node {

namespace {

constexpr size_t kRedirectsMax = 10;
constexpr size_t kBodyBytesMax = 1024;  // no event says more

constexpr std::string_view scheme_of(Way way) {
  return way == Way::kHttps ? "https://" : "http://";
}

std::string_view location_of(const std::vector<http::Header>& headers) {
  for (const http::Header& header : headers) {
    if (header.name == "location") return header.value;
  }
  return {};
}

// Where an answer leads; false: to another host.
bool follow(Deed& deed, std::string_view location) {
  const http::Url from{
      deed.way == Way::kHttps, {}, lower_case(deed.endpoint.host), deed.endpoint.port, deed.path};
  const Result<http::Url> to = http::resolve_url(from, location);
  if (!to || to->host != from.host) return false;
  const bool names_host = location.substr(0, location.find('?')).find("//") != std::string::npos;
  for (auto& [name, value] : deed.headers) {
    if (names_host && http::is_same_ignoring_case(name, "host")) value = to->authority();
  }
  deed.way = to->tls ? Way::kHttps : Way::kHttp;
  deed.endpoint.port = to->port;
  deed.path = to->target;
  deed.url =
      join({scheme_of(deed.way),
            host_and_port(deed.endpoint.host, std::to_string(deed.endpoint.port)), deed.path});
  return true;
}

class HttpAttempt final : public LateAttempt, http::ClientEvents {
 public:
  HttpAttempt(const AttemptPlace& place, const Deed& deed, Duration timeout, Done done)
      : LateAttempt(place.clock, timeout, std::move(done)),
        place_(place),
        deed_(deed) {
    ask();
  }

 private:
  void ask();
  void on_head(int status, const std::vector<http::Header>& headers) override;
  void on_body(std::string_view bytes) override {
    body_ += bytes.substr(0, kBodyBytesMax - std::min(body_.size(), kBodyBytesMax));
  }
  void on_end() override {
    finish(true, join({"Probe terminated redirects, Response body: ", body_}));
  }
  void on_failed(std::string_view why) override;
  void on_alarm(port::Timer&) override {
    fail("context deadline exceeded (Client.Timeout exceeded while awaiting headers)");
  }
  void fail(std::string_view why) { finish(false, join({"Get \"", deed_.url, "\": ", why})); }

  const AttemptPlace place_;
  Deed deed_;
  std::string body_;
  std::vector<std::unique_ptr<http::Client>> clients_;  // one may be calling: all live as long
};

void HttpAttempt::ask() {
  std::shared_ptr<const http::TlsClientContext> tls;
  if (deed_.way == Way::kHttps) {
    http::TlsClientOptions options;
    options.server_name = deed_.endpoint.host;
    options.unverified = true;
    auto made = http::make_tls_client(options, place_.random);
    if (!made) return fail(made.error().message);
    tls = std::move(*made);
  }
  http::Request request;
  request.method = "GET";
  const size_t query = deed_.path.find('?');
  request.path = deed_.path.substr(0, query);
  if (query != std::string::npos) request.query = deed_.path.substr(query + 1);
  for (const auto& [name, value] : deed_.headers)
    request.headers.push_back({lower_case(name), value});
  request.headers.push_back({"connection", "close"});
  clients_.push_back(
      std::make_unique<http::Client>(place_.clock, place_.network, deed_.endpoint, std::move(tls)));
  // A probe that waited for memory would fail, and get a healthy container killed.
  if (place_.memory != nullptr) clients_.back()->charge({*place_.memory, place_.owner, 0, true});
  http::ClientEvents& events = *this;
  clients_.back()->send(request, events);
}

void HttpAttempt::on_head(int status, const std::vector<http::Header>& headers) {
  const std::string_view location = location_of(headers);
  if (http::is_redirect(status) && !location.empty() && follow(deed_, location)) {
    if (clients_.size() == kRedirectsMax) return fail("stopped after 10 redirects");
    clients_.back()->close();
    return ask();
  }
  if (deed_.any_status || (status >= 200 && status < 300)) return finish(true, {});
  // A redirect that leads elsewhere is an answer, but not one to rely on: its body goes into a
  // warning.
  if (status < 200 || status >= 400)
    finish(false, join({"HTTP probe failed with statuscode: ", std::to_string(status)}));
}

void HttpAttempt::on_failed(std::string_view why) {
  fail(clients_.back()->has_connected() ? std::string(why) : dial_error(deed_, why));
}

}  // namespace

std::unique_ptr<Attempt> http_attempt(const AttemptPlace& place,
                                      const Deed& deed,
                                      Duration timeout,
                                      Attempt::Done done) {
  return std::make_unique<HttpAttempt>(place, deed, timeout, std::move(done));
}

}  // namespace coracle::node
