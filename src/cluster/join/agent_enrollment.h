// SPDX-License-Identifier: GPL-2.0-or-later
// How an agent gets its identity at a start: from agent.json, or by joining with a token.
#pragma once

#include <string>
#include <vector>

#include "cluster/join/token_join.h"

namespace coracle::cluster {

class AgentEnrollment {
 public:
  AgentEnrollment(Host host, const Config& config)
      : host_(host),
        config_(config),
        call_(host),
        join_(host, config) {}

  Result<bool> load();  // False: this device has not joined.

  // An agent that is started with a token that it has not seen before asks whether its certificate
  // is still accepted. If not, as after a revocation or a missed rotation, it must join again, and
  // keeps all its data. A token of another cluster is an error.
  void check_certificate(Callback<Result<bool>> is_accepted);

  Result<> join_cluster(Callback<Result<>> done);  // After an error `done` is not called.

  // Counts this start, and saves the identity.
  Result<> record_start();

  const AgentIdentity& identity() const { return identity_; }
  const std::string& saved_ca_bundle() const { return saved_ca_bundle_; }  // as agent.json has it

 private:
  void request_renewal(size_t server);
  Result<bool> on_renewal(const ApiResponse& response);
  Result<> on_joined(const Result<JoinAnswer>& answer);

  Host host_;
  const Config& config_;
  ApiCall call_;
  TokenJoin join_;
  AgentIdentity identity_;
  std::string saved_ca_bundle_;
  std::vector<port::Endpoint> servers_;
  Callback<Result<bool>> is_accepted_;
};

}  // namespace coracle::cluster
