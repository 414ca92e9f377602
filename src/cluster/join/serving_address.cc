// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/serving_address.h"

#include <algorithm>

#include "api/credential_records.h"
#include "base/bytes.h"
#include "network/api/added_pod_ranges.h"
#include "pki/certificate.h"

namespace coracle::cluster {

namespace {

bool is_address_of_a_server(std::string_view address, const ServerAddresses& servers) {
  const Result<pki::CertificateFacts> own = pki::read_certificate(servers.own_certificate_pem);
  if (!own || std::ranges::find(own->names, address) != own->names.end()) return true;
  const auto is_at_host = [&](const std::string& each) { return host_of(each) == address; };
  for (const store::Member& member : servers.members) {
    if (is_at_host(member.api_address) || std::ranges::any_of(member.addresses, is_at_host))
      return true;
  }
  for (const api::ObjectRef& record :
       api::list_by_prefix(servers.state, api::kConfigMap, api::kRecordNamespace,
                           join({api::kRecordPrefix, "server-"}))) {
    json::Tree tree;
    for (const json::Node each : api::parse_record(record, tree)["addresses"]) {
      if (each.string() == address) return true;
    }
  }
  return false;
}

}  // namespace

std::vector<Ip> serving_addresses(std::string_view source, const ServerAddresses& servers) {
  const std::optional<Ip> address = parse_ip(source);
  if (!address || is_loopback(*address) || is_address_of_a_server(source, servers)) return {};
  for (const std::string* text : {&servers.networks.cluster_cidr, &servers.networks.service_cidr}) {
    const std::optional<Networks> networks = parse_networks(*text);
    if (networks && networks->around(*address)) return {};
  }
  if (api::is_within(api::added_pod_ranges(servers.state), *address)) return {};
  return {*address};
}

}  // namespace coracle::cluster
