// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/static_address_admission.h"

#include <algorithm>

#include "api/network/attachments.h"
#include "api/pod/pod_phase.h"
#include "api/relations.h"
#include "api/skim.h"
#include "apiserver/admission/admission.h"
#include "base/bytes.h"
#include "network/api/static_addresses.h"

namespace coracle::apiserver {
namespace {

std::vector<api::StaticAddress> shared_addresses(const api::State& state, json::Node pod) {
  std::vector<api::StaticAddress> addresses = api::static_addresses(state, pod);
  std::erase_if(addresses, [](const api::StaticAddress& each) { return each.is_per_node; });
  return addresses;
}

}  // namespace

Result<> admit_static_addresses(Parts& parts, Request& request) {
  const std::string_view node = request.object["spec"]["nodeName"].string();
  if (node.empty() || !api::asks_for_networks(request.object)) return {};
  const std::vector<api::StaticAddress> wanted = shared_addresses(parts.store, request.object);
  if (wanted.empty()) return {};
  for (const api::StaticAddress& each : wanted)
    request.claims.push_back({join({"staticAddress/", each.link, "/", each.address.text()}), 1, 1,
                              parts.store.delivered_version()});
  std::string conflict;
  api::for_each_related(
      parts.store, api::related(api::Relation::kPodWithNetworks), [&](const api::ObjectRef& other) {
        const std::string_view other_node = api::node_of(*other);
        if (!conflict.empty() || other_node == node) return;
        json::Tree tree;
        const json::Node pod = other->parse(tree);
        if (api::has_ended(pod)) return;
        const auto same = std::ranges::find_first_of(wanted, shared_addresses(parts.store, pod),
                                                     &api::StaticAddress::collides_with);
        if (same != wanted.end())
          conflict = join({"a Pod on ", other_node, " holds the address ", same->address.text(),
                           " on ", same->link});
      });
  return conflict.empty() ? Result<>() : forbidden(request, conflict);
}

}  // namespace coracle::apiserver
