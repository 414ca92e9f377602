// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/network_claims.h"

#include "base/bytes.h"
#include "base/search.h"

namespace coracle::apiserver {
namespace {

bool has_network(const api::Object& node, std::string_view network) {
  if (!contains(node.text(), network)) return false;
  json::Tree tree;
  for (const json::Node each : node.parse(tree)["spec"]["podCIDRs"]) {
    if (each.string() == network) return true;
  }
  return false;
}

}  // namespace

Result<> claim_pod_networks(Parts& parts, Request& request) {
  if (request.old["spec"]["podCIDRs"].size() > 0) return {};  // they never change
  for (const json::Node network : request.object["spec"]["podCIDRs"]) {
    request.claims.push_back({join({"podCIDR/", network.string()}), 1,
                              request.for_leader ? 1 : INT64_MAX, parts.store.version()});
    if (!request.for_leader) continue;
    bool taken = false;
    api::for_each(parts.store, api::kNode, {}, [&](const api::ObjectRef& node) {
      taken = taken || has_network(*node, network.string());
    });
    if (taken)
      return conflict("nodes", request.name, join({network.string(), " is already allocated"}));
  }
  return {};
}

}  // namespace coracle::apiserver
