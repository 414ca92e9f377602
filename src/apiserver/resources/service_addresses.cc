// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/service_addresses.h"

#include "apiserver/resources/service_families.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr uint32_t kRandomTries = 64;

std::string owner_of(json::Node service) {
  return join(
      {service["metadata"]["namespace"].string(), "/", service["metadata"]["name"].string()});
}

bool holds(json::Node list, std::string_view text) {
  for (const json::Node each : list) {
    if (each.string() == text) return true;
  }
  return false;
}

// The last 32 bits: a range of IPv6 has 20 at most.
uint32_t tail(const Ip& ip) {
  uint32_t value = 0;
  for (const char c : ip.bytes().substr(ip.bytes().size() - 4))
    value = value << 8 | static_cast<uint8_t>(c);
  return value;
}

// Addresses that can be given out, behind that of the network. The last one of IPv4 is for all.
uint32_t hosts_of(const Cidr& range) {
  return range.is_ip6() ? (1u << (128 - range.prefix)) - 1 : ~range.cidr4()->mask() - 1;
}

}  // namespace

ServiceAddresses::ServiceAddresses(store::Store& store,
                                   port::Random& random,
                                   const Networks& ranges)
    : store_(store),
      random_(random),
      ranges_(ranges),
      node_ports_(random) {
  store_.subscribe(*this);
}

ServiceAddresses::~ServiceAddresses() {
  store_.unsubscribe(*this);
}

void ServiceAddresses::load() {
  api::for_each(store_, api::kService, {}, [this](const api::ObjectRef& object) {
    json::Tree tree;
    const json::Node service = object->parse(tree);
    update(owner_of(service), {}, service);
  });
}

Result<> ServiceAddresses::fill(json::Node service,
                                json::Node old,
                                std::vector<store::Claim>& claims) {
  api::Errors errors;
  settle_families(service, old, ranges_.six.has_value(), errors);
  if (!errors.empty()) return errors.to_error("Service", service["metadata"]["name"].string());
  const std::vector<std::string> addresses = TRY(fill_addresses(service, old));
  const std::vector<int64_t> ports = TRY(node_ports_.fill(service, old, owner_of(service)));
  const uint64_t since = store_.delivered_version();
  for (const std::string& address : addresses)
    claims.push_back({join({"clusterIP/", address}), 1, 1, since});
  for (const int64_t port : ports)
    claims.push_back({join({"nodePort/", std::to_string(port)}), 1, 1, since});
  return {};
}

// Returns the addresses that `old` does not have, in their canonical form.
Result<std::vector<std::string>> ServiceAddresses::fill_addresses(json::Node service,
                                                                  json::Node old) {
  std::vector<std::string> taken;
  const json::Node spec = service["spec"];
  if (spec["type"].string() == "ExternalName" || spec["clusterIP"].string() == "None") return taken;
  const std::string owner = owner_of(service);
  const json::Node addresses = spec.array("clusterIPs");
  size_t index = 0;
  for (const json::Node family : spec["ipFamilies"]) {
    const std::string_view given = addresses.at(index++).string();
    if (holds(old["spec"]["clusterIPs"], given)) continue;
    if (given.empty()) {
      taken.push_back(TRY(find_free(family.string() == "IPv6", owner)));
      addresses.append(taken.back());
    } else {
      taken.push_back(TRY(check_given(service, given, owner)));
    }
  }
  spec.set("clusterIP", addresses.first().string());
  return taken;
}

Result<std::string> ServiceAddresses::check_given(json::Node service,
                                                  std::string_view address,
                                                  const std::string& owner) const {
  const auto refuse = [&](std::string_view why) {
    api::Errors errors;
    errors.invalid("spec.clusterIPs", service["spec"]["clusterIPs"],
                   join({"failed to allocate IP ", address, ": ", why}));
    return errors.to_error("Service", service["metadata"]["name"].string());
  };
  const std::optional<Ip> ip = parse_ip(address);
  const std::optional<Cidr> found = ip ? ranges_.around(*ip) : std::nullopt;
  if (!found) return refuse("the provided network does not match the current range");
  const Cidr& range = *found;
  const uint32_t offset = tail(*ip) - tail(range.network());
  if (offset == 0 || offset > hosts_of(range))
    return refuse(join({"the provided IP (", address,
                        ") is not in the valid range. The range of valid IPs is ", range.text()}));
  if (addresses_.held_by_other(*place(ip), owner))
    return refuse("provided IP is already allocated");
  return ip->text();
}

// .1 and .10 are kept for the two Services that clients find by habit. At random, so that
// concurrent requests seldom choose the same one.
Result<std::string> ServiceAddresses::find_free(bool six, const std::string& owner) {
  const Cidr range = six ? *ranges_.six : Cidr(ranges_.four);
  const uint32_t hosts = hosts_of(range);
  uint64_t offset = 0;
  for (uint32_t tries = 0; tries < kRandomTries + hosts; ++tries) {
    offset = (tries < kRandomTries ? random_.next() : offset + 1) % hosts;
    const Ip address = range.nth(1 + offset);
    if (address == Ip(first()) || address == Ip(dns())) continue;
    if (!addresses_.held_by_other(*place(address), owner)) return address.text();
  }
  return fail(Code::kInternal, "failed to allocate a serviceIP: range is full");
}

// Where an address stands among all that can be given out; none: in no range.
std::optional<uint64_t> ServiceAddresses::place(const std::optional<Ip>& address) const {
  if (!address || !ranges_.around(*address)) return std::nullopt;
  return uint64_t{address->is_ip6()} << 32 | tail(*address);
}

std::string ServiceAddresses::address_text(uint64_t value) const {
  const Cidr range = (value >> 32) != 0 ? *ranges_.six : Cidr(ranges_.four);
  return range.nth(static_cast<uint32_t>(value) - tail(range.network())).text();
}

void ServiceAddresses::update(const std::string& owner, json::Node before, json::Node after) {
  node_ports_.update(owner, before, after);
  for (const json::Node each : before["spec"]["clusterIPs"]) {
    if (const auto value = place(parse_ip(each.string()))) addresses_.remove(*value, owner);
  }
  for (const json::Node each : after["spec"]["clusterIPs"]) {
    if (const auto value = place(parse_ip(each.string()))) addresses_.add(*value, owner);
  }
}

void ServiceAddresses::on_change(const api::Change& change) {
  if (&change.after->kind() != &api::kService) return;
  json::Tree before;
  json::Tree after;
  update(join({change.after->ns(), "/", change.after->name()}),
         change.before ? change.before->parse(before) : json::Node(),
         change.type == api::ChangeType::kDeleted ? json::Node() : change.after->parse(after));
}

}  // namespace coracle::apiserver
