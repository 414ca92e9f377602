// SPDX-License-Identifier: GPL-2.0-or-later
// Carries one request at a time to a node, on the event loop: in this process if it is the server's
// own, and otherwise to its kubelet port.
#pragma once

#include "backup/node/node_handler.h"
#include "http/client.h"
#include "streams/relay.h"

namespace coracle::backup {

// The reason of an error after which the same request may be sent again.
inline constexpr std::string_view kLinkFailed = "LinkFailed";

class NodeLink final : http::ClientEvents {
 public:
  // `own` is the handler of this server's node, and is null without one.
  NodeLink(const api::State& state, port::Clock& clock, streams::Agents& agents, NodeHandler* own)
      : state_(state),
        clock_(clock),
        agents_(agents),
        own_(own) {}

  NodeLink(const NodeLink&) = delete;
  NodeLink& operator=(const NodeLink&) = delete;

  void send(const std::string& node, bool is_own, std::string_view volume, std::string request);
  Result<std::optional<std::string>> take_reply();

 private:
  Result<> send_over_network(std::string_view volume, std::string request);
  Result<> send_in_process(std::string_view request);
  void on_head(int status, const std::vector<http::Header>&) override { status_ = status; }
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(std::string_view why) override;

  const api::State& state_;
  port::Clock& clock_;
  streams::Agents& agents_;
  NodeHandler* const own_;
  std::string node_;
  std::unique_ptr<http::Client> client_;
  Mono last_heard_;
  int status_ = 0;
  std::string body_;
  std::optional<Result<std::string>> reply_;
  bool is_idle_ = true;
  Handle own_request_;
};

}  // namespace coracle::backup
