// SPDX-License-Identifier: GPL-2.0-or-later
// Serves the status page on loopback. Every path begins with a random token:
//   /TOKEN/FILE           the files in page/
//   /TOKEN/get/PATH       one of the API's lists or metrics that the page shows
//   /TOKEN/watch?PATH=RV  the watches of several lists as one stream of lines, because a browser
//                         opens only six connections
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "budget/budget.h"
#include "cli/remote/api_session.h"
#include "http/server.h"

namespace coracle::cli {

class PageServer final : port::Acceptor, http::Site, port::TurnEnd {
 public:
  PageServer(port_linux::Machine& machine,
             std::unique_ptr<ApiSession> session,
             const Config& config);
  ~PageServer();

  Result<> listen(uint16_t port);
  std::string url() const;
  // Leads to url(), but only once: other users can read the command line of a browser.
  std::string single_use_url();

 private:
  class RelayedAnswer;
  void on_accept(std::unique_ptr<port::Stream> stream) override;
  void on_request(http::Request&& request, http::Response& response) override;
  void on_drained(http::Response& response) override;
  void on_gone(http::Response& response) override;
  void on_turn_end() override;
  void serve(std::string_view path, std::string_view query, http::Response& response);
  std::string new_token();
  void renew_session();

  port_linux::Machine& machine_;
  const Config& config_;
  std::unique_ptr<ApiSession> session_;
  Mono renewed_;
  const std::string token_;
  std::string single_use_token_;
  std::string port_;
  std::unique_ptr<port::Listener> listener_;
  std::map<http::Response*, std::unique_ptr<RelayedAnswer>> answers_;
  std::vector<std::unique_ptr<RelayedAnswer>> ended_;  // Their relays may be on the stack.
  budget::Budget budget_;
  http::Server server_;
};

}  // namespace coracle::cli
