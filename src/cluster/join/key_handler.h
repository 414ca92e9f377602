// SPDX-License-Identifier: GPL-2.0-or-later
// POST /coracle/v1/keys: sends the cluster's keys to a member that proves that it holds a CA's key.
// The member's side is recovery/key_repair.h.
#pragma once

#include <string>
#include <string_view>

#include "cluster/identity.h"
#include "cluster/tokens/token_gate.h"
#include "http/server.h"
#include "port/random.h"

namespace coracle::cluster {

class ServerAdmission;

class KeyHandler {
 public:
  // `servers` is null on a server that can have no other members.
  KeyHandler(const Identity& identity,
             const ServerAdmission* servers,
             TokenGate& gate,
             port::Random& random)
      : identity_(identity),
        servers_(servers),
        gate_(gate),
        random_(random) {}

  void handle(const http::Request& request, http::Response& response);

 private:
  Result<std::string> make_answer(std::string_view body);

  const Identity& identity_;
  const ServerAdmission* servers_;
  TokenGate& gate_;
  port::Random& random_;
};

}  // namespace coracle::cluster
