// SPDX-License-Identifier: GPL-2.0-or-later
// Accepts tunnels on the API port and passes all other requests on. An agent's tunnel leads to the
// node that its certificate names. Through another server's tunnel, that server reaches the agents
// that are connected here.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "api/client.h"
#include "http/server.h"
#include "streams/tunnel/multiplexer.h"

namespace coracle::nodeapi {

// A code, as those of port/close_reasons.h: servers of all releases send exactly this.
// Like those of port/close_reasons.h, this reason for closing a stream is a code.
inline constexpr std::string_view kNoTunnel = "the node has no connection to a server";

class TunnelServer final : public http::Site, public streams::TunnelDialer, port::TurnEnd {
 public:
  TunnelServer(http::Site& next, api::Client& client, port::Clock& clock);
  ~TunnelServer();
  TunnelServer(const TunnelServer&) = delete;
  TunnelServer& operator=(const TunnelServer&) = delete;

  // Through a tunnel that ends at this server; kNoTunnel if there is none.
  Result<std::unique_ptr<port::Stream>> dial(const streams::TunnelTarget& target,
                                             port::StreamEvents& events) override;

  void on_request(http::Request&& request, http::Response& response) override;
  void on_drained(http::Response& response) override;
  void on_gone(http::Response& response) override;
  std::optional<budget::Owner> identify(const http::Request& head) override {
    return next_.identify(head);
  }
  std::string refusal(int status, std::string_view why) override {
    return next_.refusal(status, why);
  }

 private:
  class Session;
  Result<> accept(const http::Request& request, http::Response& response);
  Result<> check_credential(const http::PeerIdentity& peer) const;
  void end(Session& session, std::string_view why);
  void remove(Session& session, std::string_view why);
  void on_change(const api::Change& change);
  void on_turn_end() override;

  http::Site& next_;
  api::Client& client_;
  port::Clock& clock_;
  std::map<http::Response*, std::unique_ptr<Session>> sessions_;
  std::map<std::string, Session*, std::less<>> nodes_;
  Handle subscription_;
};

}  // namespace coracle::nodeapi
