// SPDX-License-Identifier: GPL-2.0-or-later
// A server whose store is damaged asks the others to take it back as a new member. The key of the
// cluster's CA, which only servers hold, proves that it is one. It waits for servers that are away.
#pragma once

#include <vector>

#include "cluster/api_call.h"
#include "cluster/identity.h"
#include "config/layout.h"

namespace coracle::cluster {

class ServerRejoin {
 public:
  ServerRejoin(Host host, const Config& config) : host_(host), config_(config), call_(host) {}

  // On success the damaged store is set aside, and load_membership() returns the new member. After
  // an error `done` is not called.
  Result<> start(const Layout& layout,
                 const Identity& identity,
                 const Error& damage,
                 Callback<Result<>> done);

 private:
  void send();
  void on_response(const ApiResponse& response);

  Host host_;
  const Config& config_;
  ApiCall call_;
  std::vector<port::Endpoint> servers_;
  http::TlsClientOptions tls_;
  http::Request request_;
  size_t attempt_ = 0;
  Callback<Result<>> done_;
};

// `damage` with the remedies of a server that is alone.
Error without_other_servers(const Config& config, const Error& damage);

}  // namespace coracle::cluster
