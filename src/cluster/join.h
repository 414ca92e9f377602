// SPDX-License-Identifier: GPL-2.0-or-later
// What the ways of joining share on the device's side: token_join.h and server_rejoin.h.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cluster/agent_identity.h"
#include "cluster/host.h"
#include "config/config.h"
#include "http/client.h"
#include "http/tls/tls.h"
#include "port/net.h"

namespace coracle::cluster {

struct Application {
  std::string role;  // agent, server
  std::string node_name;
  std::string public_key;
  std::string more;           // JSON object whose members are added
  std::string taints = {};    // JSON array
  std::string hardware = {};  // this and the next: see name_claim.h
  std::string fallback_name = {};
};

// A JWT that binds a request to join to the key of the cluster's CA, which only servers hold.
inline constexpr std::string_view kServerProofHeader = "coracle-server-proof";
std::string server_proof_claims(std::string_view request_body);

// The key that this device joins with, made before it first asks: who loses power before the answer
// is kept asks again as the same device, and its token counts it once. Then it is forgotten. Cards
// may be copied meanwhile: a device of another name makes a key of its own.
Result<std::string> joining_key(Host machine, const Config& config, const std::string& node_name);
Result<> forget_joining_key(port::Disk& disk, const Config& config);
inline constexpr const char* kJoiningKeyFile = "/joining.key";

inline constexpr Duration kJoinRetryAfter = seconds(3);
inline constexpr size_t kJoinAttemptsPerWarning = 20;

Result<http::Request> join_request(const Application& application);  // without credentials

// For a connection to any API server of the cluster, whatever this device's clock says.
http::TlsClientOptions api_server_tls(std::string ca_bundle,
                                      const pki::KeyAndCertificate& own = {});
http::TlsClientOptions unverified_api_server_tls();

// Whether --token may be of the cluster with these CAs. A token without a pin always may.
bool is_token_of(const Config& config, std::string_view ca_bundle);

}  // namespace coracle::cluster
