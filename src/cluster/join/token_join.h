// SPDX-License-Identifier: GPL-2.0-or-later
// Joins with a token. The device trusts a server only after the token has authenticated its CA.
//
// It asks the servers of `join` in turn until one admits this device. It waits for those that
// cannot be reached and, as a server, for an address of its own. A refusal ends it, except that
// servers of another cluster are passed over while the list has others.
#pragma once

#include <string>
#include <vector>

#include "cluster/api_call.h"
#include "cluster/join.h"
#include "pki/join_token.h"

namespace coracle::cluster {

struct JoinAnswer {
  std::string text;
  port::Endpoint server;  // that gave it
};

class TokenJoin {
 public:
  TokenJoin(Host host, const Config& config) : host_(host), config_(config), call_(host) {}

  // After an error `done` is not called.
  Result<> start(Application application, Callback<Result<JoinAnswer>> done);

 private:
  Result<> update_own_address();
  void request_ca();
  void on_ca(const ApiResponse& response);
  void request_admission(std::string ca);
  void retry_later(const Error& error);
  void drop_server(const Error& error);
  void log_failure(const Error& error) const;
  void try_next_server();

  Host host_;
  const Config& config_;
  ApiCall call_;
  Application application_;
  pki::JoinToken token_;
  std::vector<port::Endpoint> servers_;
  size_t current_ = 0;
  size_t round_ = 0;
  std::string refusals_;  // by the servers that were dropped
  std::string failures_;  // of this round
  Callback<Result<JoinAnswer>> done_;
};

}  // namespace coracle::cluster
