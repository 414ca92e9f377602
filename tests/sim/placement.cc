// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/placement.h"

#include <algorithm>
#include <map>

#include "api/pod/claims.h"
#include "api/pod/node_terms.h"
#include "api/pod/pod_phase.h"
#include "tests/sim/convergence_rules.h"

namespace coracle::sim {
namespace {

std::string_view wish_of(json::Node pod) {
  return pod["metadata"]["labels"]["wish"].string();
}

// The other pods with its wish that have a node. Modems are shared by all namespaces.
template <class Visit>
void each_rival(const api::State& state, json::Node pod, Visit visit) {
  const std::string_view ns = wish_of(pod) == "modem" ? "" : pod["metadata"]["namespace"].string();
  each_parsed(state, api::kPod, ns, [&](const api::Object& object, json::Node other) {
    if (wish_of(other) == wish_of(pod) && other["spec"]["nodeName"] && !api::has_ended(other) &&
        object.uid() != pod["metadata"]["uid"].string())
      visit(other);
  });
}

// Who wants to be apart takes all of a node from its like.
int64_t share_of(json::Node pod) {
  if (wish_of(pod) == "apart") return kModemsPerNode;
  return parse_signed(pod["spec"]["containers"].first()["resources"]["limits"][kModem].string())
      .value_or(0);
}

bool has_room(const api::State& state, json::Node pod, std::string_view node, int64_t rank_min) {
  int64_t taken = share_of(pod);
  if (taken == 0) return true;
  each_rival(state, pod, [&](json::Node rival) {
    const json::Node spec = rival["spec"];
    if (spec["nodeName"].string() == node && spec["priority"].integer() >= rank_min)
      taken += share_of(rival);
  });
  return taken <= kModemsPerNode;
}

bool keeps_spread(const api::State& state, json::Node pod, json::Node node) {
  if (wish_of(pod) != "spread") return true;
  const auto zone_of = [](json::Node of) {
    return std::string(of["metadata"]["labels"][kZone].string());
  };
  std::map<std::string, int64_t> zones;
  each_parsed(state, api::kNode, {}, [&](const api::Object& object, json::Node each) {
    int64_t& pods = zones[zone_of(each)];
    each_rival(state, pod, [&](json::Node rival) {
      pods += rival["spec"]["nodeName"].string() == object.name() ? 1 : 0;
    });
  });
  const int64_t here = zones[zone_of(node)];
  return std::ranges::all_of(zones, [&](const auto& zone) { return here <= zone.second; });
}

bool reaches_claims(const api::State& state, json::Node pod, std::string_view node) {
  return std::ranges::all_of(api::claims_of(pod), [&](const std::string& name) {
    const api::ObjectRef claim =
        state.get(api::kPersistentVolumeClaim, pod["metadata"]["namespace"].string(), name);
    json::Tree tree;
    return claim && !claim->deleting() &&
           claim->parse(tree)["metadata"]["annotations"][api::kSelectedNode].string(node) == node;
  });
}

}  // namespace

std::string place_for(const api::State& state, json::Node pod) {
  std::string place;
  each_parsed(state, api::kNode, {}, [&](const api::Object& object, json::Node node) {
    if (api::tolerates_node(pod["spec"], node, "NoSchedule|NoExecute") &&
        api::node_suits(pod["spec"], node) && reaches_claims(state, pod, object.name()) &&
        keeps_spread(state, pod, node) &&
        has_room(state, pod, object.name(), pod["spec"]["priority"].integer()))
      place = object.name();
  });
  return place;
}

bool is_crowded(const api::State& state, json::Node pod) {
  return !has_room(state, pod, pod["spec"]["nodeName"].string(), 0);
}

}  // namespace coracle::sim
