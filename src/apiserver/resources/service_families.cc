// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/service_families.h"

#include "base/bytes.h"
#include "base/ip.h"

namespace coracle::apiserver {
namespace {

// Who prefers two families keeps what it has, also when the cluster has got a second one since.
bool is_settled(json::Node spec, json::Node before) {
  constexpr std::string_view kPrefers = "PreferDualStack";
  if (spec["ipFamilyPolicy"].string() != kPrefers || before["ipFamilyPolicy"].string() != kPrefers)
    return false;
  for (const std::string_view name : {"type", "clusterIPs", "ipFamilies"}) {
    if (!json::equal(spec[name], before[name])) return false;
  }
  return true;
}

void keep_first(json::Node list, json::Node before) {
  if (!json::equal(list, before)) return;
  while (list.size() > 1)
    list.remove_child(list.at(1));
}

bool is_fewer(json::Node list, json::Node before) {
  return list.size() > 0 && list.size() < before.size();
}

// Whether the lists fit the policy.
void check_policy(json::Node spec, json::Node before, api::Errors& errors) {
  const json::Node policy = spec["ipFamilyPolicy"];
  const json::Node ips = spec["clusterIPs"];
  const json::Node families = spec["ipFamilies"];
  const auto refuse = [&](std::string_view why) {
    errors.invalid("spec.ipFamilyPolicy", policy, why);
  };
  if (policy.string() == "SingleStack") {
    if (ips.size() == 2)
      refuse(
          "must be 'RequireDualStack' or 'PreferDualStack' when multiple cluster IPs are "
          "specified");
    if (families.size() == 2)
      refuse(
          "must be 'RequireDualStack' or 'PreferDualStack' when multiple IP families are "
          "specified");
    return;
  }
  if (is_fewer(ips, before["clusterIPs"]))
    refuse("must be 'SingleStack' to release the secondary cluster IP");
  if (is_fewer(families, before["ipFamilies"]))
    refuse("must be 'SingleStack' to release the secondary IP family");
}

// Addresses that are asked for by name say of which family they are.
void infer_families(json::Node spec, const Networks& ranges, api::Errors& errors) {
  const json::Node ips = spec["clusterIPs"];
  const json::Node families = spec["ipFamilies"];
  for (size_t i = families.size(); i < ips.size(); ++i) {
    const std::string_view family = ip_family(ips.at(i).string());
    if (!ranges.of_family(family == "IPv6"))
      errors.invalid(api::item("spec.clusterIPs", i), ips,
                     join({family, " is not configured on this cluster"}));
    families.append(family);
  }
}

void check_cluster(json::Node spec, const Networks& ranges, api::Errors& errors) {
  if (spec["ipFamilyPolicy"].string() == "RequireDualStack")
    errors.invalid("spec.ipFamilyPolicy", spec["ipFamilyPolicy"],
                   "this cluster is not configured for dual-stack services");
  size_t index = 0;
  for (const json::Node family : spec["ipFamilies"]) {
    const std::string path = api::item("spec.ipFamilies", index++);
    if (!ranges.of_family(family.string() == "IPv6"))
      errors.invalid(path, family, "not configured on this cluster");
  }
}

}  // namespace

void settle_families(json::Node service,
                     json::Node old,
                     const Networks& ranges,
                     api::Errors& errors) {
  const json::Node spec = service["spec"];
  const json::Node before = old["spec"];
  if (spec["type"].string() == "ExternalName" || is_settled(spec, before)) return;
  const bool headless = spec["clusterIP"].string() == "None";
  // Somebody else keeps its endpoints: they may be of any family.
  const bool open = headless && spec["selector"].size() == 0;
  if (!spec["ipFamilyPolicy"])
    spec.set("ipFamilyPolicy", open ? "RequireDualStack" : "SingleStack");
  const bool single = spec["ipFamilyPolicy"].string() == "SingleStack";
  const json::Node families = spec.array("ipFamilies");
  if (single) {
    keep_first(spec.array("clusterIPs"), before["clusterIPs"]);
    keep_first(families, before["ipFamilies"]);
  }
  check_policy(spec, before, errors);
  if (!headless) infer_families(spec, ranges, errors);
  const bool dual = ranges.four && ranges.six;
  if (errors.empty() && !dual && !open) check_cluster(spec, ranges, errors);
  if (!errors.empty()) return;
  if (families.size() == 0) families.append(ranges.is_ip6_only() ? "IPv6" : "IPv4");
  if (!single && families.size() == 1 && (dual || open))
    families.append(families.first().string() == "IPv4" ? "IPv6" : "IPv4");
}

}  // namespace coracle::apiserver
