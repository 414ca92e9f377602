// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/link.h"

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "base/log.h"

namespace coracle::client {

namespace {

constexpr size_t kWarnAfterRounds = 10;
constexpr Duration kSpread = milliseconds(300);  // of agents that lose a server at the same moment
constexpr Duration kPauseFirst = milliseconds(500);  // after all servers were tried in vain
constexpr Duration kPauseMax = seconds(15);

std::string text_of(const port::Endpoint& server) {
  return host_and_port(server.host, server.port);
}

bool same(const port::Endpoint& a, const port::Endpoint& b) {
  return a.host == b.host && a.port == b.port;
}

// The size of `servers` if it is absent.
size_t index_of(const port::Endpoint& server, const std::vector<port::Endpoint>& servers) {
  size_t index = 0;
  while (index < servers.size() && !same(servers[index], server))
    ++index;
  return index;
}

}  // namespace

Link::Link(port::Clock& clock, port::Network& network, port::Random& random, LinkEvents& events)
    : clock_(clock),
      network_(network),
      random_(random),
      events_(events),
      timer_(clock.timer(*this)) {}

// The server in use stays in use; a new one is found when the connection is lost. Each agent has an
// order of its own: those of a server that dies spread over all others.
void Link::use_servers(std::vector<port::Endpoint> servers, size_t preferred) {
  if (servers.empty()) return;
  preferred_ = std::min(preferred, servers.size());
  // The same servers keep their order, so that a round of useless ones visits each of them.
  const auto end = static_cast<ptrdiff_t>(preferred_);
  const bool is_known =
      servers_.size() >= preferred_ &&
      std::all_of(servers.begin(), servers.begin() + end, [&](const port::Endpoint& each) {
        return index_of(each, servers_) < preferred_;
      });
  if (is_known) std::copy_n(servers_.begin(), preferred_, servers.begin());
  for (size_t left = preferred_; left > 1 && !is_known; --left)
    std::swap(servers[left - 1], servers[static_cast<size_t>(random_.next() % left)]);
  if (const size_t in_use = index_of(server_, servers); in_use < preferred_)
    std::rotate(servers.begin(), servers.begin() + static_cast<ptrdiff_t>(in_use),
                servers.begin() + end);
  servers_ = std::move(servers);
  at_ = 0;
}

std::string Link::server() const {
  return server_.host.empty() ? std::string() : text_of(server_);
}

void Link::start() {
  timer_->arm(clock_.now());
}

bool Link::call(const port::Endpoint& found) {
  if (up() || found_) return false;
  found_ = found;
  if (timer_->armed()) timer_->arm(clock_.now());
  return true;
}

void Link::on_alarm(port::Timer&) {
  dial();
}

void Link::dial() {
  was_up_ = false;
  server_ = found_.value_or(servers_[at_]);
  found_.reset();
  http::ChannelEvents& events = *this;
  channel_ = std::make_unique<http::Channel>(clock_, network_, server_, tls_, events);
  channel_->mark(mark_);
  if (quiet_max_) channel_->ping_after(*quiet_max_);
}

void Link::on_channel_open() {
  was_up_ = true;
  had_lost_all_ = failures_ >= preferred_;
  failures_before_open_ = std::exchange(failures_, 0);
  reported_ = false;
  found_.reset();
  LOG(kInfo, "client: connected", kv("server", text_of(server_)));
  events_.on_link_up(*channel_);
}

void Link::on_channel_closed(std::string_view why) {
  // A server judges the certificate only after the handshake, so that connection never stood.
  tls_failure_ = channel_->tls_failure();
  // A server that restarts is back sooner.
  if (!reported_ || failures_ == kWarnAfterRounds * servers_.size())
    log_line(was_rejected() || reported_ ? Level::kWarn : Level::kInfo,
             "client: no connection to a server",
             {kv("server", text_of(server_)), kv("error", why)});
  if (was_rejected() && was_up_) failures_ = failures_before_open_;
  ++failures_;
  last_error_ = join({text_of(server_), ": ", why});
  reported_ = failures_ >= servers_.size();  // each of them was named
  if (same(server_, servers_[at_])) at_ = (at_ + 1) % servers_.size();
  timer_->arm(clock_.now() + (found_ ? Duration{} : pause()));
  if (was_up_) events_.on_link_down();
  was_up_ = false;
}

// The next server is tried almost at once; a round in vain doubles the pause before the next.
Duration Link::pause() {
  const auto some_of = [this](Duration most) {
    return Duration{static_cast<int64_t>(random_.next() % static_cast<uint64_t>(most.ns))};
  };
  if (failures_ == 1) return was_up_ ? some_of(kSpread) : kSpread;
  if (failures_ % servers_.size() != 0) return milliseconds(10);
  const auto rounds = static_cast<int64_t>(failures_ / servers_.size());
  const Duration most = Backoff(kPauseFirst, kPauseMax).after(rounds + 1);
  return Duration{most.ns / 2} + some_of(Duration{most.ns / 2});
}

}  // namespace coracle::client
