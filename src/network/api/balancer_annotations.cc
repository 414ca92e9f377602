// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/api/balancer_annotations.h"

#include <algorithm>

#include "base/bytes.h"
#include "json/utf8.h"

namespace coracle::api {
namespace {

constexpr std::string_view kFixedAddressKeys =
    "metallb.io/loadBalancerIPs,metallb.universe.tf/loadBalancerIPs,kube-vip.io/loadbalancerIPs";
constexpr std::string_view kSharingKey = "metallb.io/allow-shared-ip";
constexpr std::string_view kFormerSharingKey = "metallb.universe.tf/allow-shared-ip";
constexpr std::string_view kBalancerDomains = "metallb.io,metallb.universe.tf,kube-vip.io";
constexpr size_t kQuotedBytesMax = 256;

bool has_family_of(json::Node service, const Ip& address) {
  const json::Node families = service["spec"]["ipFamilies"];
  return families.size() > 1 || (families.first().string() == "IPv6") == address.is_ip6();
}

Result<> add_requested(json::Node service,
                       std::string_view source,
                       std::string_view text,
                       std::vector<Ip>& all) {
  const std::optional<Ip> address = parse_ip(text);
  if (!address || !has_family_of(service, *address))
    return fail(Code::kBadRequest, join({source, " \"", json::utf8_prefix(text, kQuotedBytesMax),
                                         "\" is not an address of the Service's families"}));
  for (const Ip& other : all) {
    if (other == *address) return {};
    if (other.is_ip6() == address->is_ip6())
      return fail(Code::kBadRequest, join({source, " asks for ", text,
                                           ", but the Service also asks for ", other.text()}));
  }
  all.push_back(*address);
  return {};
}

}  // namespace

Result<std::vector<Ip>> requested_addresses(json::Node service) {
  std::vector<Ip> all;
  if (const std::string_view text = service["spec"]["loadBalancerIP"].string(); !text.empty())
    TRY(add_requested(service, "loadBalancerIP", text, all));
  for (const std::string_view key : split(kFixedAddressKeys, ',')) {
    std::string_view rest = trim(service["metadata"]["annotations"][key].string());
    while (!rest.empty()) {
      const std::string_view word = rest.substr(0, rest.find(','));
      TRY(add_requested(service, key, trim(word), all));
      rest.remove_prefix(std::min(word.size() + 1, rest.size()));
    }
  }
  return all;
}

std::string ignored_balancer_annotations(json::Node service, bool uses_pool) {
  std::string keys;
  bool needs_pool = false;
  for (const json::Node annotation : service["metadata"]["annotations"]) {
    const std::string_view key = annotation.key();
    const bool is_fixed = has_word(kFixedAddressKeys, ',', key);
    if (!has_word(kBalancerDomains, ',', key.substr(0, key.find('/'))) || key == kSharingKey ||
        key == kFormerSharingKey || (is_fixed && uses_pool) || keys.size() > kQuotedBytesMax)
      continue;
    needs_pool = needs_pool || is_fixed;
    keys += join({keys.empty() ? "" : ", ", key});
  }
  if (keys.empty()) return {};
  return join({"the built-in load balancer ignores these annotations: ", keys,
               needs_pool ? "; a fixed address needs load-balancer-pool" : ""});
}

AddressSharing::AddressSharing(json::Node service) {
  const json::Node annotations = service["metadata"]["annotations"];
  key_ = annotations[kSharingKey].string(annotations[kFormerSharingKey].string());
  if (key_.empty()) return;
  const json::Node spec = service["spec"];
  is_local_ = spec["externalTrafficPolicy"].string() == "Local";
  if (spec["selector"].size() > 0)  // The YAML form is sorted by key.
    pods_ =
        join({service["metadata"]["namespace"].string(), "/", json::write_yaml(spec["selector"])});
  for (const json::Node port : spec["ports"]) {
    ports_.push_back(static_cast<uint64_t>(port["port"].integer()) << 32 |
                     crc32c(port["protocol"].string("TCP")));
  }
  std::sort(ports_.begin(), ports_.end());
}

std::string_view AddressSharing::obstacle(const AddressSharing& other) const {
  if (key_.empty() || key_ != other.key_) return "their values of allow-shared-ip differ";
  // One node holds the address, and must have the endpoints of both.
  if ((is_local_ || other.is_local_) && (pods_.empty() || pods_ != other.pods_))
    return "with externalTrafficPolicy Local, both must have the same selector";
  for (const uint64_t port : ports_) {
    if (std::ranges::binary_search(other.ports_, port)) return "they have a port in common";
  }
  return {};
}

}  // namespace coracle::api
