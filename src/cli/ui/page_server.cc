// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/ui/page_server.h"

#include <list>
#include <utility>

#include "base/bytes.h"
#include "base/limits.h"
#include "cli/ui/api_relay.h"
#include "cli/ui/page_files.h"
#include "pki/digest.h"

namespace coracle::cli {

namespace {

constexpr Duration kRenewSessionAfter = seconds(30);

void start_answer(http::Response& response,
                  int status,
                  std::string_view type = "text/plain",
                  std::vector<http::Header> headers = {}) {
  headers.insert(headers.end(),
                 {{"content-type", join({type, "; charset=utf-8"})},
                  {"content-security-policy",
                   "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
                   "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
                   "require-trusted-types-for 'script'"},
                  {"cross-origin-resource-policy", "same-origin"},
                  {"cross-origin-opener-policy", "same-origin"},
                  {"referrer-policy", "no-referrer"},
                  {"cache-control", "no-store"}});
  response.start(status, headers);
}

void refuse_request(http::Response& response, int status, std::string_view why) {
  start_answer(response, status);
  response.write(join({why, "\n"}));
  response.finish();
}

// Comparing digests takes a time that says nothing about the token.
bool is_same_token(std::string_view given, const std::string& token) {
  return !token.empty() && pki::sha256(given) == pki::sha256(token);
}

}  // namespace

// Passes the API's answers to one or more reads on as one response. It ends with the first of them.
class PageServer::RelayedAnswer final : ApiRelay::Listener {
 public:
  RelayedAnswer(PageServer& server, const std::vector<RelayedRead>& reads, http::Response& response)
      : server_(server),
        response_(&response) {
    ApiRelay::Listener& listener = *this;
    for (const RelayedRead& read : reads)
      relays_.emplace_back(*server.session_, read, listener);
  }
  void pause(bool paused) {
    for (ApiRelay& relay : relays_)
      relay.pause(paused);
  }
  void detach() { response_ = nullptr; }

 private:
  void on_relay_status(int status) override {
    if (response_ != nullptr && !response_->is_started()) start_answer(*response_, status);
    if (status == 401) server_.renew_session();
  }
  void on_relay_bytes(std::string_view bytes) override {
    if (response_ != nullptr) response_->write(bytes);
    if (response_ != nullptr && response_->backlog() >= limits::kSendBufferBytesMax) pause(true);
  }
  void on_relay_end() override {
    if (http::Response* response = response_) {
      server_.on_gone(*response);
      response->finish();
    }
  }

  PageServer& server_;
  http::Response* response_;
  std::list<ApiRelay> relays_;
};

PageServer::PageServer(port_linux::Machine& machine,
                       std::unique_ptr<ApiSession> session,
                       const Config& config)
    : machine_(machine),
      config_(config),
      session_(std::move(session)),
      token_(new_token()),
      budget_(machine.clock()),
      server_(machine.clock(), budget_, *this) {}

PageServer::~PageServer() = default;

Result<> PageServer::listen(uint16_t port) {
  listener_ = TRY(machine_.network().listen({"127.0.0.1", port}, *this));
  port_ = std::to_string(listener_->local().port);
  return {};
}

std::string PageServer::url() const {
  return join({"http://127.0.0.1:", port_, "/", token_, "/"});
}

std::string PageServer::single_use_url() {
  single_use_token_ = new_token();
  return join({"http://127.0.0.1:", port_, "/", single_use_token_});
}

std::string PageServer::new_token() {
  char bytes[16];
  machine_.random().fill(bytes, sizeof bytes);
  return hex({bytes, sizeof bytes});
}

// The token of a credential plugin expires. The user may have switched the context meanwhile.
void PageServer::renew_session() {
  if (machine_.clock().now() - renewed_ < kRenewSessionAfter) return;
  renewed_ = machine_.clock().now();
  Result<std::unique_ptr<ApiSession>> session = ApiSession::open(machine_, config_);
  if (session && (*session)->url() == session_->url()) session_ = std::move(*session);
}

void PageServer::on_accept(std::unique_ptr<port::Stream> stream) {
  server_.serve_loopback(std::move(stream));
}

void PageServer::on_request(http::Request&& request, http::Response& response) {
  // Any other name could be one that a web site has pointed at loopback.
  const std::string host = lower_case(request.header("host"));
  if (host != "127.0.0.1:" + port_ && host != "localhost:" + port_)
    return refuse_request(response, 403, "invalid Host header");
  if (request.method != "GET") return refuse_request(response, 405, "this page is read-only");
  const std::string_view target = std::string_view(request.path).substr(1);
  const std::string_view token = target.substr(0, target.find('/'));
  const bool is_single_use = is_same_token(token, single_use_token_);
  if (!is_single_use && !is_same_token(token, token_))
    return refuse_request(response, 403, "open the address that `coracle ui` has printed");
  if (const Result<> known = response.vouch(budget::reserved_owner("status-page")); !known)
    return refuse_request(response, 429, known.error().message);
  if (is_single_use) single_use_token_.clear();
  if (!is_single_use && token != target)
    return serve(target.substr(token.size() + 1), request.query, response);
  start_answer(response, 302, "text/plain", {{"location", join({"/", token_, "/"})}});
  response.finish();
}

void PageServer::serve(std::string_view path, std::string_view query, http::Response& response) {
  if (const PageFile* file = find_page_file(path.empty() ? "index.html" : path)) {
    start_answer(response, 200, file->type);
    response.write(file->content);
    return response.finish();
  }
  const std::vector<RelayedRead> reads = reads_for_page(path, query);
  if (reads.empty()) return refuse_request(response, 404, "not found");
  response.wait_for_slow_reader();  // A browser stops reading for a tab in the background.
  answers_[&response] = std::make_unique<RelayedAnswer>(*this, reads, response);
}

void PageServer::on_turn_end() {
  ended_.clear();
}

void PageServer::on_drained(http::Response& response) {
  if (const auto found = answers_.find(&response); found != answers_.end())
    found->second->pause(false);
}

void PageServer::on_gone(http::Response& response) {
  const auto entry = answers_.extract(&response);
  if (entry.empty()) return;
  ended_.emplace_back(std::move(entry.mapped()))->detach();
  machine_.clock().at_turn_end(*this);
}

}  // namespace coracle::cli
