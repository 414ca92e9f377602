// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/service_addresses.h"

#include <algorithm>

#include "api/conditions.h"
#include "api/network/service_ranges.h"
#include "apiserver/resources/service_families.h"
#include "base/bytes.h"
#include "json/query.h"
#include "network/api/added_pod_ranges.h"

namespace coracle::apiserver {
namespace {

constexpr uint32_t kRandomTries = 64;

std::string owner_of(json::Node service) {
  return join(
      {service["metadata"]["namespace"].string(), "/", service["metadata"]["name"].string()});
}

// Addresses that can be given out, behind that of the network. The last one of IPv4 is for all.
// Of a larger IPv6 range, only the first 2^32 are chosen from.
uint64_t hosts_of(const Cidr& range) {
  const uint64_t size = uint64_t{1} << std::min(range.address.bits() - range.prefix, 32);
  return size - std::min<uint64_t>(size, range.is_ip6() ? 1 : 2);
}

bool is_host_of(const Cidr& range, const Ip& address) {
  if (!range.contains(address) || address == range.network()) return false;
  return range.is_ip6() || address <= range.nth(hosts_of(range));
}

}  // namespace

ServiceAddresses::ServiceAddresses(store::Store& store,
                                   port::Random& random,
                                   const Networks& ranges,
                                   const Networks& pods)
    : store_(store),
      random_(random),
      ranges_(ranges),
      pods_(pods),
      node_ports_(random) {
  subscription_ += store_.subscribe({this, &ServiceAddresses::on_change});
}

void ServiceAddresses::load() {
  api::for_each(store_, api::kService, {}, [this](const api::ObjectRef& object) {
    json::Tree tree;
    const json::Node service = object->parse(tree);
    update(owner_of(service), {}, service);
  });
  api::for_each(store_, api::kServiceCIDR, {},
                [this](const api::ObjectRef& object) { update_range(*object, true); });
}

Result<> ServiceAddresses::fill(json::Node service,
                                json::Node old,
                                std::vector<store::Claim>& claims) {
  api::Errors errors;
  settle_families(service, old, ranges_, errors);
  if (!errors.empty()) return errors.to_error("Service", service["metadata"]["name"].string());
  const std::vector<Choice> addresses = TRY(fill_addresses(service, old));
  const std::vector<int64_t> ports = TRY(node_ports_.fill(service, old, owner_of(service)));
  const uint64_t since = store_.delivered_version();
  for (const Choice& choice : addresses) {
    claims.push_back({join({"clusterIP/", choice.address.text()}), 1, 1, since});
    // The range must not have been deleted meanwhile: its finalizer would not wait for this one.
    if (!choice.object.empty())
      claims.push_back({api::storage_key(api::kServiceCIDR, {}, choice.object), 0, 0, since});
  }
  for (const int64_t port : ports)
    claims.push_back({join({"nodePort/", std::to_string(port)}), 1, 1, since});
  return {};
}

Result<> ServiceAddresses::reassign(json::Node service, std::string_view value) {
  const std::optional<Ip> old = parse_ip(value);
  if (!old)
    return node_ports_.reassign(service, owner_of(service), parse_signed(value).value_or(0));
  const json::Node spec = service["spec"];
  std::vector<std::string> all;
  for (const json::Node each : spec["clusterIPs"])
    all.emplace_back(each.string());
  spec["clusterIPs"].clear();
  for (std::string& address : all) {
    if (parse_ip(address) == old) address = TRY(find_free(old->is_ip6(), {})).address.text();
    spec["clusterIPs"].append(std::string_view(address));
  }
  spec.set("clusterIP", spec["clusterIPs"].first().string());
  return {};
}

std::vector<ServiceAddresses::Range> ServiceAddresses::open_ranges(bool six) const {
  std::vector<Range> all;
  const std::optional<Cidr>& configured = ranges_.of_family(six);
  if (!configured) return all;
  all.push_back({*configured, {}});
  for (const auto& [name, ranges] : added_) {
    for (const Cidr& range : ranges) {
      if (range.is_ip6() == six) all.push_back({range, name});
    }
  }
  return all;
}

// An IPAddress object reserves its address, for the Service that it names or for none.
bool ServiceAddresses::is_free(const Ip& address, const std::string& owner) const {
  if (addresses_.held_by_other(address, owner)) return false;
  const api::ObjectRef reservation = store_.get(api::kIPAddress, {}, address.text());
  if (!reservation) return true;
  json::Tree tree;
  const json::Node parent = api::parse_part(*reservation, {"spec", "parentRef"}, tree);
  return parent["resource"].string() == "services" && parent["group"].string().empty() &&
         owner == join({parent["namespace"].string(), "/", parent["name"].string()});
}

// Returns the addresses that `old` does not have.
Result<std::vector<ServiceAddresses::Choice>> ServiceAddresses::fill_addresses(json::Node service,
                                                                               json::Node old) {
  std::vector<Choice> taken;
  const json::Node spec = service["spec"];
  if (spec["type"].string() == "ExternalName" || spec["clusterIP"].string() == "None") return taken;
  const std::string owner = owner_of(service);
  const json::Node addresses = spec.array("clusterIPs");
  size_t index = 0;
  for (const json::Node family : spec["ipFamilies"]) {
    const std::string_view given = addresses.at(index++).string();
    if (has_item(old["spec"]["clusterIPs"], given)) continue;
    if (given.empty()) {
      taken.push_back(TRY(find_free(family.string() == "IPv6", owner)));
      addresses.append(taken.back().address.text());
    } else {
      taken.push_back(TRY(check_given(service, given, owner)));
    }
  }
  spec.set("clusterIP", addresses.first().string());
  return taken;
}

Result<ServiceAddresses::Choice> ServiceAddresses::check_given(json::Node service,
                                                               std::string_view address,
                                                               const std::string& owner) const {
  std::string why = "the provided network does not match the current range";
  const std::optional<Ip> ip = parse_ip(address);
  for (const Range& range : ip ? open_ranges(ip->is_ip6()) : std::vector<Range>()) {
    if (is_host_of(range.cidr, *ip)) {
      if (is_free(*ip, owner)) return Choice{*ip, range.object};
      why = "provided IP is already allocated";
      break;
    }
    if (range.cidr.contains(*ip))
      why = join({"the provided IP (", address,
                  ") is not in the valid range. The range of valid IPs is ", range.cidr.text()});
  }
  api::Errors errors;
  errors.invalid("spec.clusterIPs", service["spec"]["clusterIPs"],
                 join({"failed to allocate IP ", address, ": ", why}));
  return errors.to_error("Service", service["metadata"]["name"].string());
}

// .1 and .10 are kept for the two Services that clients find by habit. At random, so that
// concurrent requests seldom choose the same one.
Result<ServiceAddresses::Choice> ServiceAddresses::find_free(bool six, const std::string& owner) {
  for (const Range& range : open_ranges(six)) {
    const uint64_t hosts = hosts_of(range.cidr);
    uint64_t offset = 0;
    for (uint64_t tries = 0; hosts > 0 && tries < kRandomTries + hosts; ++tries) {
      offset = (tries < kRandomTries ? random_.next() : offset + 1) % hosts;
      const Ip address = range.cidr.nth(1 + offset);
      if (address == Ip(first()) || address == Ip(dns())) continue;
      if (is_free(address, owner)) return Choice{address, range.object};
    }
  }
  return fail(Code::kInternal, "failed to allocate a serviceIP: range is full");
}

void ServiceAddresses::update(const std::string& owner, json::Node before, json::Node after) {
  node_ports_.update(owner, before, after);
  for (const json::Node each : before["spec"]["clusterIPs"]) {
    if (const std::optional<Ip> ip = parse_ip(each.string())) addresses_.remove(*ip, owner);
  }
  for (const json::Node each : after["spec"]["clusterIPs"]) {
    if (const std::optional<Ip> ip = parse_ip(each.string())) addresses_.add(*ip, owner);
  }
}

// As upstream, a range without a condition counts as ready, so that it can be used at once.
void ServiceAddresses::update_range(const api::Object& object, bool exists) {
  const std::string name(object.name());
  added_.erase(name);
  if (!exists || object.deleting() || name == api::kDefaultServiceCidr) return;
  json::Tree tree;
  const json::Node root = object.parse(tree);
  if (api::find_condition(root["status"], "Ready")["status"].string() == "False") return;
  std::vector<Cidr> ranges = api::service_cidr_ranges(root);
  for (const Cidr& range : ranges) {
    if (!api::service_range_problem(range, pods_, api::added_pod_ranges(store_)).empty()) return;
  }
  added_[name] = std::move(ranges);
}

void ServiceAddresses::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool exists = change.type != api::ChangeType::kDeleted;
  if (&object.kind() == &api::kServiceCIDR) update_range(object, exists);
  if (&object.kind() != &api::kService) return;
  json::Tree before;
  json::Tree after;
  update(join({object.ns(), "/", object.name()}),
         change.before ? change.before->parse(before) : json::Node(),
         exists ? object.parse(after) : json::Node());
}

}  // namespace coracle::apiserver
