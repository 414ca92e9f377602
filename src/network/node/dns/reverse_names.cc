// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/dns/reverse_names.h"

#include <algorithm>

#include "api/service_name.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "json/tree.h"
#include "network/node/proxy/plan.h"

namespace coracle::proxy {
namespace {

constexpr size_t kNamesMax = 32;  // of one address

std::vector<Ip> addresses_of(const api::Object& object) {
  json::Tree tree;
  const json::Node root = object.parse(tree);
  std::vector<Ip> addresses = cluster_ips(root["spec"]);  // of an EndpointSlice: none
  for (const json::Node endpoint : root["endpoints"]) {
    for (const json::Node text : endpoint["addresses"]) {
      if (const auto address = parse_ip(text.string())) addresses.push_back(*address);
    }
  }
  sort(addresses);
  addresses.erase(std::unique(addresses.begin(), addresses.end()), addresses.end());
  return addresses;
}

bool is_ours(const api::Object& object) {
  return &object.kind() == &api::kService || &object.kind() == &api::kEndpointSlice;
}

void add_endpoint_names(const api::Object& slice,
                        const Ip& wanted,
                        std::vector<std::string>& names) {
  json::Tree tree;
  const json::Node root = slice.parse(tree);
  const std::string_view service = root["metadata"]["labels"][api::kServiceName].string();
  if (service.empty()) return;
  for (const json::Node endpoint : root["endpoints"]) {
    if (!endpoint["conditions"]["ready"].boolean(true)) continue;
    for (const json::Node text : endpoint["addresses"]) {
      if (parse_ip(text.string()) != wanted) continue;
      names.push_back(
          join({endpoint_name(endpoint, wanted), ".", service, ".", slice.ns(), ".svc"}));
    }
  }
}

bool is_of_headless(const api::State& state, const api::Object& slice) {
  const std::string_view name = api::skim(slice.text(), {"metadata", "labels", api::kServiceName});
  const api::ObjectRef service = state.get(api::kService, slice.ns(), name);
  json::Tree tree;
  return service && cluster_ips(service->parse(tree)["spec"]).empty();
}

}  // namespace

std::string endpoint_name(json::Node endpoint, const Ip& address) {
  std::string name(endpoint["hostname"].string());
  if (!name.empty()) return name;
  name = address.text();
  std::replace(name.begin(), name.end(), address.is_ip6() ? ':' : '.', '-');
  if (name.ends_with('-')) name += '0';  // no name ends so
  return name;
}

void ReverseNames::build() {
  built_ = true;
  subscription_ += client_.subscribe({this, &ReverseNames::on_change});
  for (const api::Kind* kind : {&api::kService, &api::kEndpointSlice})
    api::for_each(client_.state(), *kind, {}, [this](const api::ObjectRef& each) { add(each); });
}

void ReverseNames::add(const api::ObjectRef& object) {
  for (const Ip& address : addresses_of(*object))
    owners_.emplace(address, api::key_of(*object));
}

void ReverseNames::remove(const api::ObjectRef& object) {
  const api::Key key = api::key_of(*object);
  for (const Ip& address : addresses_of(*object)) {
    auto [at, end] = owners_.equal_range(address);
    while (at != end)
      at = at->second == key ? owners_.erase(at) : std::next(at);
  }
}

void ReverseNames::on_change(const api::Change& change) {
  if (!is_ours(*change.after)) return;
  if (change.before) remove(change.before);
  if (change.type != api::ChangeType::kDeleted) add(change.after);
}

// As CoreDNS does: a Service's own address names the Service, any other its endpoints.
std::vector<std::string> ReverseNames::names_of(const Ip& address, bool only_headless) {
  if (!built_) build();
  std::vector<std::string> services;
  std::vector<std::string> endpoints;
  const auto [first, last] = owners_.equal_range(address);
  for (auto at = first; at != last; ++at) {
    const api::Key& key = at->second;
    const api::ObjectRef object = client_.state().get(*key.kind, key.ns, key.name);
    if (!object) continue;
    if (key.kind == &api::kService)
      services.push_back(join({key.name, ".", key.ns, ".svc"}));
    else if (!only_headless || is_of_headless(client_.state(), *object))
      add_endpoint_names(*object, address, endpoints);
    if (services.size() + endpoints.size() >= kNamesMax) break;
  }
  return services.empty() ? endpoints : services;
}

}  // namespace coracle::proxy
