// SPDX-License-Identifier: GPL-2.0-or-later
// The one connection of an agent to whichever server answers: knows all servers, goes to the next
// one when the connection is lost, and keeps a random pause so that many agents do not come at
// once.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "http/channel.h"
#include "port/random.h"

namespace coracle::client {

class LinkEvents {
 public:
  virtual void on_link_up(http::Channel& channel) = 0;
  virtual void on_link_down() = 0;  // the channel of before is of no use any more

 protected:
  ~LinkEvents() = default;
};

class Link final : http::ChannelEvents, port::Alarm {
 public:
  Link(port::Clock& clock, port::Network& network, port::Random& random, LinkEvents& events);
  ~Link() = default;
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // For connections from now on; the one that stands is not broken.
  void use_tls(std::shared_ptr<const http::TlsClientContext> tls) { tls_ = std::move(tls); }
  void use_mark(http::Header mark) { mark_ = std::move(mark); }
  void ping_after(Duration quiet) { quiet_max_ = quiet; }
  const std::shared_ptr<const http::TlsClientContext>& tls() const { return tls_; }
  // Those behind the first `preferred` are tried last.
  void use_servers(std::vector<port::Endpoint> servers, size_t preferred = SIZE_MAX);
  size_t preferred_servers() const { return preferred_; }
  const std::vector<port::Endpoint>& servers() const { return servers_; }
  void start();
  // Goes to a server that said a moment ago where it is, as soon as the attempt under way has
  // failed. False: a connection stands, or another one was found before.
  bool call(const port::Endpoint& found);
  void leave(std::string_view why) { channel_->close(why); }  // for the next server
  bool up() const { return channel_ != nullptr && channel_->open(); }
  std::string server() const;  // in use, or tried last
  const std::string& last_error() const { return last_error_; }
  // The last connection ended with a TLS alert, as for a certificate outside its dates.
  bool was_rejected() const { return tls_failure_ == http::TlsFailure::kRejected; }
  http::TlsFailure tls_failure() const { return tls_failure_; }  // of the last connection
  // Whether no server could be reached for a while before the present connection.
  bool had_lost_all() const { return had_lost_all_; }

 private:
  void on_channel_open() override;
  void on_channel_closed(std::string_view why) override;
  void on_alarm(port::Timer& timer) override;
  void dial();
  Duration pause();

  port::Clock& clock_;
  port::Network& network_;
  port::Random& random_;
  LinkEvents& events_;
  std::shared_ptr<const http::TlsClientContext> tls_;
  std::vector<port::Endpoint> servers_;
  size_t preferred_ = 0;
  http::Header mark_;
  std::optional<Duration> quiet_max_;
  size_t at_ = 0;                        // of the next one to be tried
  std::optional<port::Endpoint> found_;  // goes before it
  port::Endpoint server_;                // in use
  size_t failures_ = 0;                  // since a connection last stood
  size_t failures_before_open_ = 0;
  std::string last_error_;
  http::TlsFailure tls_failure_ = http::TlsFailure::kOther;
  bool had_lost_all_ = false;
  bool was_up_ = false;    // this channel was open
  bool reported_ = false;  // a loss is logged once, not at every attempt
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<http::Channel> channel_;
};

}  // namespace coracle::client
