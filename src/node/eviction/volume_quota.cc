// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/eviction/volume_quota.h"

#include <utility>

#include "api/pod/claims.h"
#include "api/quantity.h"
#include "base/bytes.h"
#include "node/api/spec.h"
#include "storage/node/volumes/claims.h"

namespace coracle::node {

namespace {

bool is_writable(json::Node pod, json::Node volume) {
  if (volume["persistentVolumeClaim"]["readOnly"].boolean()) return false;
  for (const ContainerSpec& container : containers_of(pod)) {
    for (const json::Node mount : container.node["volumeMounts"]) {
      if (mount["name"].string() == volume["name"].string() && !mount["readOnly"].boolean())
        return true;
    }
  }
  return false;
}

// The PersistentVolume, in `tree`; nothing if it does not bound this pod.
json::Node bounding(const api::State& state, json::Node pod, json::Node volume, json::Tree& tree) {
  if (!is_claim(volume)) return {};
  const Result<json::Node> found = claimed_volume(state, pod, volume, tree);
  return found && is_limited_by_quota(pod, volume, *found) ? *found : json::Node();
}

}  // namespace

bool is_limited_by_quota(json::Node pod, json::Node volume, json::Node persistent_volume) {
  return persistent_volume["metadata"]["annotations"][api::kQuota].string() == "true" &&
         is_writable(pod, volume);
}

std::vector<FootprintPart> quota_parts(const NodeContext& around, json::Node pod) {
  std::vector<FootprintPart> parts;
  for (const json::Node volume : pod["spec"]["volumes"]) {
    json::Tree tree;
    const json::Node found = bounding(around.client.state(), pod, volume, tree);
    if (!found) continue;
    parts.push_back({std::string(pod["metadata"]["uid"].string()),
                     std::string(volume["name"].string()),
                     {},
                     &Footprint::claims,
                     json::write(found)});
  }
  return parts;
}

std::string quota_excess(const api::State& state, json::Node pod, const Footprint& footprint) {
  for (const json::Node volume : pod["spec"]["volumes"]) {
    const auto used = footprint.claims.find(std::string(volume["name"].string()));
    if (used == footprint.claims.end()) continue;
    json::Tree tree;
    const json::Node spec = bounding(state, pod, volume, tree)["spec"];
    const std::string_view capacity = spec["capacity"]["storage"].string();
    if (std::cmp_less_equal(used->second, api::quantity_value(capacity).value_or(INT64_MAX)))
      continue;
    return join({"Usage of PersistentVolumeClaim \"", spec["claimRef"]["name"].string(), "\" (",
                 std::to_string(used->second), " bytes) exceeds its capacity \"", capacity,
                 "\". "});
  }
  return {};
}

}  // namespace coracle::node
