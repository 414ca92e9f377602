// SPDX-License-Identifier: GPL-2.0-or-later
// Names outside the cluster's domain that this node treats specially: host entries, the names of
// Nodes, and stub domains with name servers of their own.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/client.h"
#include "base/result.h"
#include "network/node/dns/dns_message.h"
#include "port/net.h"

namespace coracle::proxy {

using DnsLabels = std::vector<std::string>;

struct DnsHost {
  DnsLabels name;
  Ip address;
};

struct DnsStub {
  DnsLabels domain;
  std::vector<port::Endpoint> servers;
};

// Of the options: "NAME=ADDRESS[,ADDRESS...]" and "DOMAIN=ADDRESS[:PORT][,...]".
Result<std::vector<DnsHost>> parse_dns_hosts(const std::vector<std::string>& entries);
Result<std::vector<DnsStub>> parse_dns_stubs(const std::vector<std::string>& entries);

// Of a host entry, or else of a Node. Empty: there is no such name.
std::vector<Ip> local_addresses(const std::vector<DnsHost>& hosts,
                                const api::State& state,
                                const DnsLabels& name);
// The index of the longest domain that holds the name.
std::optional<size_t> find_stub(const std::vector<DnsStub>& stubs, const DnsLabels& name);

}  // namespace coracle::proxy
