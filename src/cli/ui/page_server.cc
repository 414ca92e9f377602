// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/ui/page_server.h"

#include <algorithm>

#include "base/bytes.h"
#include "cli/ui/api_relay.h"
#include "cli/ui/page_files.h"
#include "pki/digest.h"

namespace coracle::cli {

namespace {

constexpr size_t kPageConnectionsMax = 64;
constexpr size_t kPageRequestBytesMax = 64 * 1024;  // Other programs on localhost set cookies.
constexpr Duration kRenewSessionAfter = seconds(30);

constexpr std::string_view kPageHeaders =
    "content-security-policy: default-src 'none'; script-src 'self'; style-src 'self'; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'\r\n"
    "cross-origin-resource-policy: same-origin\r\ncross-origin-opener-policy: same-origin\r\n"
    "x-content-type-options: nosniff\r\nreferrer-policy: no-referrer\r\ncache-control: no-store\r\n"
    "connection: close\r\n\r\n";

// Comparing digests takes a time that says nothing about the token.
bool is_same_token(std::string_view given, const std::string& token) {
  return !token.empty() && pki::sha256(given) == pki::sha256(token);
}

}  // namespace

// One request and its response.
class PageServer::Connection final : port::StreamEvents, ApiRelay::Listener {
 public:
  Connection(PageServer& server, std::unique_ptr<port::Stream> stream)
      : server_(server),
        stream_(std::move(stream)) {
    stream_->listen_to(*this);
  }
  bool is_waiting() const { return relays_.empty(); }

 private:
  void on_bytes(std::string_view bytes) override;
  void on_drained() override { pause_relays(false); }
  void on_closed(std::string_view) override {
    server_.connections_.remove_if([this](const Connection& each) { return &each == this; });
  }
  void on_relay_status(int status) override;
  void on_relay_bytes(std::string_view bytes) override;
  void on_relay_end() override { stream_->finish(); }

  void handle_request();
  void serve(std::string_view path, std::string_view query);
  void start(int status, std::string_view type = "text/plain", std::string_view headers = {});
  void refuse(int status, std::string_view why);
  void pause_relays(bool paused);

  PageServer& server_;
  const std::unique_ptr<port::Stream> stream_;
  std::string head_;
  bool has_started_ = false;
  std::list<ApiRelay> relays_;
};

void PageServer::Connection::on_bytes(std::string_view bytes) {
  if (has_started_ || !relays_.empty()) return;
  head_ += bytes;
  if (head_.size() > kPageRequestBytesMax) return refuse(431, "the request is too large");
  if (head_.find("\r\n\r\n") != std::string::npos) handle_request();
}

void PageServer::Connection::handle_request() {
  const std::vector<std::string_view> lines =
      split(std::string_view(head_).substr(0, head_.find("\r\n\r\n")), '\n');
  std::string host;
  for (const std::string_view line : lines) {
    if (lower_case(line.substr(0, 5)) == "host:") host += lower_case(trim(line.substr(5)));
  }
  // Any other name could be one that a web site has pointed at loopback.
  if (host != "127.0.0.1:" + server_.port_ && host != "localhost:" + server_.port_)
    return refuse(403, "invalid Host header");
  const std::vector<std::string_view> words = split(lines[0], ' ');
  if (words.size() != 3 || words[0] != "GET" || !words[1].starts_with('/'))
    return refuse(405, "this page is read-only");
  std::string_view target = words[1].substr(1);
  const std::string_view token = target.substr(0, target.find('/'));
  const bool is_single_use = is_same_token(token, server_.single_use_token_);
  if (!is_single_use && !is_same_token(token, server_.token_))
    return refuse(403, "open the address that `coracle ui` has printed");
  if (is_single_use) server_.single_use_token_.clear();
  if (is_single_use || token == target) {
    start(302, "text/plain", join({"location: /", server_.token_, "/\r\n"}));
    return stream_->finish();
  }
  target.remove_prefix(token.size() + 1);
  const size_t mark = std::min(target.find('?'), target.size());
  serve(target.substr(0, mark), target.substr(std::min(mark + 1, target.size())));
}

void PageServer::Connection::serve(std::string_view path, std::string_view query) {
  if (const PageFile* file = find_page_file(path.empty() ? "index.html" : path)) {
    start(200, file->type);
    stream_->send(std::string(file->content));
    return stream_->finish();
  }
  const std::vector<RelayedRead> reads = reads_for_page(path, query);
  if (reads.empty()) return refuse(404, "not found");
  ApiRelay::Listener& listener = *this;
  for (const RelayedRead& read : reads)
    relays_.emplace_back(*server_.session_, read, listener);
}

void PageServer::Connection::start(int status, std::string_view type, std::string_view headers) {
  if (std::exchange(has_started_, true)) return;
  stream_->send(join({"HTTP/1.1 ", std::to_string(status), " \r\ncontent-type: ", type,
                      "; charset=utf-8\r\n", headers, kPageHeaders}));
}

void PageServer::Connection::refuse(int status, std::string_view why) {
  start(status);
  stream_->send(join({why, "\n"}));
  stream_->finish();
}

void PageServer::Connection::on_relay_status(int status) {
  start(status);
  if (status == 401) server_.renew_session();
}

void PageServer::Connection::on_relay_bytes(std::string_view bytes) {
  stream_->send(std::string(bytes));
  if (stream_->queued() > 0) pause_relays(true);
}

void PageServer::Connection::pause_relays(bool paused) {
  for (ApiRelay& relay : relays_)
    relay.pause(paused);
}

PageServer::PageServer(port_linux::Machine& machine,
                       std::unique_ptr<ApiSession> session,
                       const Config& config)
    : machine_(machine),
      config_(config),
      session_(std::move(session)),
      token_(new_token()) {}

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
  if (connections_.size() >= kPageConnectionsMax) {
    const auto oldest = std::ranges::find_if(connections_, &Connection::is_waiting);
    if (oldest == connections_.end()) return;
    connections_.erase(oldest);
  }
  connections_.emplace_back(*this, std::move(stream));
}

}  // namespace coracle::cli
