// SPDX-License-Identifier: GPL-2.0-or-later
// The device's side of joining: believes a server only after the token vouched for its authority,
// then asks for a certificate.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/agent_identity.h"
#include "cluster/host.h"
#include "config/config.h"
#include "http/tls/tls.h"
#include "port/net.h"

namespace coracle::cluster {

struct Application {
  std::string role;  // agent, server
  std::string node_name;
  std::string public_key;
  std::string more;             // JSON object whose members are added
  std::string taints = {};      // JSON array
  std::string ca_key_pem = {};  // apply_to_rejoin() signs the request with it
};

// A JWT that binds a request to join to the key of the cluster's CA, which only servers hold.
inline constexpr std::string_view kServerProofHeader = "coracle-server-proof";
std::string server_proof_claims(std::string_view request_body);

// The key that this device joins with, made before it first asks: who loses power before the answer
// is kept asks again as the same device, and its token counts it once. Then it is forgotten. Cards
// may be copied meanwhile: a device of another name makes a key of its own.
Result<std::string> joining_key(Host machine, const Config& config, const std::string& node_name);
Result<> forget_joining_key(port::Disk& disk, const Config& config);

struct JoinAnswer {
  std::string text;
  port::Endpoint server;  // who gave it
};

// Asks the servers of `config.join` in turn until one admits this device. Waits for those that
// cannot be reached and, as a server, for an address of its own. A refusal ends it, except that
// servers of another cluster are passed over while the list has others.
Result<JoinAnswer> apply_to_join(Host machine, const Config& config, Application application);

// A server that must become a new member: the CA's key proves that it is one. Asks until one takes
// it.
Result<std::string> apply_to_rejoin(Host machine,
                                    const std::vector<port::Endpoint>& servers,
                                    http::TlsClientOptions tls,
                                    const Application& application,
                                    const std::string& run_dir);

Result<AgentIdentity> join_as_agent(Host machine,
                                    const Config& config,
                                    const std::string& node_name);

// An agent that has joined and is started with a token that it has not seen before asks whether its
// certificate is still accepted, and joins again if not: after a revocation, or a rotation that it
// missed. All its data stays. A token of another cluster is an error.
Result<> rejoin_if_refused(Host machine, const Config& config, AgentIdentity& identity);

// Whether --token may be of the cluster with these CAs. A token without a pin always may.
bool is_token_of(const Config& config, std::string_view ca_bundle);

}  // namespace coracle::cluster
