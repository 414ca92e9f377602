// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/pod_ranges.h"

#include <algorithm>

#include "api/credential_records.h"
#include "api/network/service_ranges.h"
#include "api/pod_cidrs.h"
#include "api/skim.h"
#include "apiserver/admission/admission.h"
#include "apiserver/server.h"
#include "base/bytes.h"
#include "network/api/added_pod_ranges.h"

namespace coracle::apiserver {
namespace {

// Without IPv4, a node's WireGuard id is the last 28 bits of its /64, and its VXLAN hardware
// address is that /64 folded to 32 bits. Nodes of two ranges must not get the same.
bool share_tunnel_addresses(const Cidr& a, const Cidr& b) {
  constexpr int kIdBits = 28;
  const int node_bits = api::kNodePrefix6 - std::min(a.prefix, b.prefix);
  if (node_bits >= kIdBits) return true;
  uint64_t difference = 0;
  for (size_t i = 0; i < 8; ++i)
    difference = difference << 8 | (uint64_t{a.address.mapped()[i]} ^ b.address.mapped()[i]);
  return (difference & ((uint64_t{1} << kIdBits) - 1)) >> node_bits == 0 ||
         static_cast<uint32_t>(difference ^ difference >> 32) >> node_bits == 0;
}

// These two return what follows the range in a refusal, or nothing.
std::string conflict_with_pod_ranges(const Cidr& range,
                                     const Networks& configured,
                                     std::vector<Cidr> others) {
  const std::optional<Cidr>& own = configured.of_family(range.is_ip6());
  if (!own) return join({"is ", range.is_ip6() ? "IPv6" : "IPv4", ", which cluster-cidr lacks"});
  if (api::find_overlap({range}, {*own})) return "overlaps cluster-cidr " + own->text();
  if (!configured.is_ip6_only()) return {};
  others.push_back(*own);
  for (const Cidr& other : others) {
    if (other != range && other.is_ip6() && share_tunnel_addresses(range, other))
      return join({"would give nodes the same tunnel addresses as ", other.text(),
                   "; use a /48 that differs from it in the last digit of the third group"});
  }
  return {};
}

bool holds_address_text(const Cidr& range, std::string_view text) {
  const std::optional<Ip> address = parse_ip(text);
  return address && range.contains(*address);
}

std::string conflict_with_services(Parts& parts, const Cidr& range) {
  if (parts.options.pool.overlaps(range)) return "overlaps load-balancer-pool";
  json::Tree tree;
  const json::Node settings = api::parse_record(
      parts.store.get(api::kConfigMap, api::kRecordNamespace, api::settings_record_name()), tree);
  if (holds_address_text(range, settings["values"]["api-vip"].first().string()))
    return "holds api-vip";
  for (const store::Member& member : parts.store.membership().members()) {
    for (const std::string& address : member.addresses) {
      if (holds_address_text(range, host_of(address)))
        return "holds an address of server " + member.name;
    }
  }
  const Networks services = parse_networks(parts.options.service_cidr).value_or(Networks());
  if (api::find_overlap({range}, ranges_of(services)))
    return "overlaps service-cidr " + services.text();
  std::string found;
  api::for_each(parts.store, api::kServiceCIDR, {}, [&](const api::ObjectRef& object) {
    json::Tree other;
    if (api::find_overlap({range}, api::service_cidr_ranges(object->parse(other))))
      found = join({"overlaps the ServiceCIDR ", object->name()});
  });
  return found;
}

struct PodRangeChange {
  std::vector<Cidr> before;
  std::vector<Cidr> after;
  std::vector<Cidr> gained = {};
};

std::string conflict_with_node(const PodRangeChange& change, const api::Object& node) {
  for (const Cidr& part : api::pod_ranges(node)) {
    if (api::is_within(change.before, part) && !api::is_within(change.after, part))
      return join({"node ", node.name(), " uses ", part.text(),
                   "; keep its range in the list, or stop and delete that node first"});
  }
  if (change.gained.empty()) return {};
  json::Tree tree;
  if (!tree.parse(api::skim_value(node.text(), {"status", "addresses"}))) return {};
  for (const json::Node each : tree.root()) {
    for (const Cidr& range : change.gained) {
      if (holds_address_text(range, each["address"].string()))
        return join({range.text(), " holds an address of node ", node.name()});
    }
  }
  return {};
}

std::string pod_ranges_problem(Parts& parts, std::string_view old_text, std::string_view text) {
  const Result<std::vector<Cidr>> before = api::parse_pod_ranges(old_text);
  const Result<std::vector<Cidr>> after = api::parse_pod_ranges(text);
  if (!after) return after.error().message;
  PodRangeChange change{before ? *before : std::vector<Cidr>(), *after};
  const Networks configured = parse_networks(parts.options.pod_cidr).value_or(Networks());
  for (const Cidr& range : change.after) {
    if (api::is_within(change.before, range)) continue;
    std::string why = conflict_with_pod_ranges(range, configured, change.after);
    if (why.empty()) why = conflict_with_services(parts, range);
    if (!why.empty()) return join({range.text(), " ", why});
    change.gained.push_back(range);
  }
  for (const Cidr& range : ranges_of(configured))
    change.after.push_back(range);
  std::string found;
  api::for_each(parts.store, api::kNode, {}, [&](const api::ObjectRef& node) {
    if (found.empty()) found = conflict_with_node(change, *node);
  });
  return found;
}

}  // namespace

Result<> admit_pod_ranges(Parts& parts, Request& request) {
  const json::Node metadata = request.object["metadata"];
  const std::string_view name = metadata["name"].string();
  const std::string_view text = metadata["annotations"][api::kPodRangesAnnotation].string();
  const std::string_view old_text =
      request.old["metadata"]["annotations"][api::kPodRangesAnnotation].string();
  if (text == old_text) return {};
  // No Node may have got a part of a removed range meanwhile.
  if (!old_text.empty())
    request.claims.push_back({"podCIDR/any", 0, 0, parts.store.delivered_version()});
  std::string problem;
  if (!text.empty() && name != api::kDefaultServiceCidr)
    problem = "it belongs on the ServiceCIDR kubernetes";
  else if (!text.empty() && metadata["deletionTimestamp"])
    problem = "this object is being deleted";
  else
    problem = pod_ranges_problem(parts, old_text, text);
  if (problem.empty()) return {};
  api::Errors errors;
  errors.forbidden(join({"metadata.annotations[", api::kPodRangesAnnotation, "]"}), problem);
  return errors.to_error("ServiceCIDR.networking.k8s.io", name);
}

Result<> admit_service_cidr_delete(Parts& parts, Request& request) {
  if (request.name != api::kDefaultServiceCidr || api::added_pod_ranges(parts.store).empty())
    return {};
  return forbidden(request, join({"it holds the added Pod ranges; remove its annotation ",
                                  api::kPodRangesAnnotation, " first"}));
}

}  // namespace coracle::apiserver
