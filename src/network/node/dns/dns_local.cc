// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/dns/dns_local.h"

#include <algorithm>

#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::proxy {
namespace {

constexpr size_t kStubServersMax = 3;

struct Assignment {
  DnsLabels name;
  std::vector<std::string_view> values;
};

std::optional<Assignment> parse_assignment(std::string_view entry) {
  const size_t equals = entry.find('=');
  if (equals == std::string_view::npos) return std::nullopt;
  std::string name = lower_case(trim(entry.substr(0, equals)));
  if (name.ends_with('.')) name.pop_back();
  const std::string wire = wire_name(name);
  if (!api::dns1123_subdomain_problem(name).empty() || wire.empty()) return std::nullopt;
  Assignment assignment{labels_of(wire), {}};
  for (const std::string_view value : split(entry.substr(equals + 1), ','))
    assignment.values.push_back(trim(value));
  if (assignment.values.empty()) return std::nullopt;
  return assignment;
}

// "192.0.2.53", "192.0.2.53:5353", "2001:db8::53" or "[2001:db8::53]:5353".
std::optional<port::Endpoint> parse_name_server(std::string_view text) {
  if (const std::optional<Ip> address = parse_ip(text)) return port::Endpoint{address->text(), 53};
  const size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = text.substr(0, colon);
  const bool is_bracketed = host.starts_with('[') && host.ends_with(']');
  if (is_bracketed) host = host.substr(1, host.size() - 2);
  const std::optional<Ip> address = parse_ip(host);
  const uint64_t port = parse_unsigned(text.substr(colon + 1)).value_or(0);
  if (!address || address->is_ip6() != is_bracketed || port == 0 || port > 65'535)
    return std::nullopt;
  return port::Endpoint{address->text(), static_cast<uint16_t>(port)};
}

Error invalid_entry(std::string_view option, std::string_view entry, std::string_view expected) {
  return fail(Code::kBadRequest,
              join({option, ": invalid value \"", entry, "\": expected ", expected}));
}

}  // namespace

Result<std::vector<DnsHost>> parse_dns_hosts(const std::vector<std::string>& entries) {
  constexpr std::string_view kExpected = "a name and its addresses, such as plc1.example=192.0.2.7";
  std::vector<DnsHost> hosts;
  for (const std::string& entry : entries) {
    const std::optional<Assignment> assignment = parse_assignment(entry);
    if (!assignment) return invalid_entry("dns-host", entry, kExpected);
    for (const std::string_view value : assignment->values) {
      const std::optional<Ip> address = parse_ip(value);
      if (!address) return invalid_entry("dns-host", entry, kExpected);
      hosts.push_back({assignment->name, *address});
    }
  }
  return hosts;
}

Result<std::vector<DnsStub>> parse_dns_stubs(const std::vector<std::string>& entries) {
  constexpr std::string_view kExpected =
      "a domain that no other entry has and up to three name servers, such as "
      "plant.example=192.0.2.53,192.0.2.54:5353";
  std::vector<DnsStub> stubs;
  for (const std::string& entry : entries) {
    const std::optional<Assignment> assignment = parse_assignment(entry);
    if (!assignment || assignment->values.size() > kStubServersMax ||
        std::ranges::count(stubs, assignment->name, &DnsStub::domain) > 0)
      return invalid_entry("dns-stub", entry, kExpected);
    stubs.push_back({assignment->name, {}});
    for (const std::string_view value : assignment->values) {
      const std::optional<port::Endpoint> server = parse_name_server(value);
      if (!server) return invalid_entry("dns-stub", entry, kExpected);
      stubs.back().servers.push_back(*server);
    }
  }
  return stubs;
}

std::vector<Ip> local_addresses(const std::vector<DnsHost>& hosts,
                                const api::State& state,
                                const DnsLabels& name) {
  std::vector<Ip> addresses;
  for (const DnsHost& host : hosts) {
    if (host.name == name) addresses.push_back(host.address);
  }
  // An agent chooses its own name, which must not shadow one of the site or the Internet.
  if (!addresses.empty() || name.size() != 1 || !api::dns1123_label_problem(name[0]).empty())
    return addresses;
  const api::ObjectRef node = state.get(api::kNode, {}, name[0]);
  if (!node) return addresses;
  json::Tree tree;
  for (const json::Node each : node->parse(tree)["status"]["addresses"]) {
    const std::optional<Ip> address = parse_ip(each["address"].string());
    if (address && !is_loopback(*address) && each["type"].string() == "InternalIP")
      addresses.push_back(*address);
  }
  return addresses;
}

std::optional<size_t> find_stub(const std::vector<DnsStub>& stubs, const DnsLabels& name) {
  std::optional<size_t> best;
  for (size_t i = 0; i < stubs.size(); ++i) {
    const DnsLabels& domain = stubs[i].domain;
    if (domain.size() > name.size() || !std::equal(domain.rbegin(), domain.rend(), name.rbegin()))
      continue;
    if (!best || domain.size() > stubs[*best].domain.size()) best = i;
  }
  return best;
}

}  // namespace coracle::proxy
