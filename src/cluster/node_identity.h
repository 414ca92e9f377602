// SPDX-License-Identifier: GPL-2.0-or-later
// Which device is a node: its certificate carries an identity made when it joined, as a group, and
// its Node says which identity counts. A device that joins again under the same name takes the
// place of the one before, whose certificates are refused from then on (api/credential_records.h).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/result.h"
#include "store/replication/membership.h"

namespace coracle::cluster {

// The common name in the certificate of every API server. No agent can obtain it.
inline constexpr std::string_view kApiServerSubject = "coracle-apiserver";

// Whether a certificate for the DNS name `name` would pass for a server or a Service. `own_names`
// are those in the certificate of this server; the others publish theirs as records.
bool is_reserved_name(const api::State& state,
                      const std::vector<std::string>& own_names,
                      std::string_view name);

// Where a Node is reached: the first of its addresses. Empty: it has not said so yet.
std::string_view internal_ip(json::Node node);

// Whether a device at `address` may join under the name of this Node: one that was flashed anew,
// yes, but not a second one beside the first.
Result<> check_name(const api::Object& node, std::string_view address, bool is_agent);

// A Node as it is before its device reports. `identity` and `taints_json` may be empty.
std::string new_node_body(std::string_view name,
                          std::string_view identity,
                          std::string_view taints_json);

// The merge patch with which a device takes over a Node. Only an agent has an `identity`; its Node
// may be that of a removed server. `hardware` may be empty.
std::string takeover_patch(std::string_view identity, std::string_view hardware);

// Whether a server of this name is a member, or has left its Node behind.
bool is_known_server(const api::State& state,
                     const std::vector<store::Member>& members,
                     std::string_view name);

// Whether the Node is that of a present member. It may have another name than the member, if the
// server was renamed.
bool is_node_of_member(const api::Object& node, const std::vector<store::Member>& members);

}  // namespace coracle::cluster
