// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "apiserver/exchange.h"
#include "streams/relay.h"

namespace coracle::apiserver {

// GET and POST pods/x/exec, attach and portforward: leaves HTTP for a session of room streams.
Result<Next> stream_pod(Parts& parts, Exchange& exchange);

// Hands the client's connection over to somebody else, who agrees to leave HTTP.
struct Relayed {
  const streams::Agent& agent;
  const std::string& target;  // path and query there
  const std::vector<http::Header>& headers;
  std::string_view peer_name = streams::kNodeOfPod;
};
Result<Next> relay(Parts& parts, Exchange& exchange, const Relayed& to);

}  // namespace coracle::apiserver
