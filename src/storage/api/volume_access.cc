// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/api/volume_access.h"

#include "api/conditions.h"
#include "api/pod/node_terms.h"
#include "storage/api/replication.h"

namespace coracle::api {

std::string_view unsupported_volume_type(json::Node volume) {
  const json::Node spec = volume["spec"];
  if (spec["volumeMode"].string() == "Block") return "block";
  if (spec["local"] || spec["nfs"] || spec["csi"]["driver"].string() == kReplicatedDriver)
    return {};
  if (spec["csi"]) return "CSI";
  if (!spec["hostPath"]) return "network";
  // Without an affinity, each node has another directory at that path.
  return spec["nodeAffinity"]["required"] ? "" : "unpinned hostPath";
}

bool is_served_by(json::Node volume, json::Node node) {
  if (const std::optional<ReplicationRecord> record = replication_of(volume)) {
    const std::string_view name = node["metadata"]["name"].string();
    return record->is_current_on(name) &&
           (record->primary.empty() ? is_condition_true(node["status"], "Ready")
                                    : record->primary == name);
  }
  const json::Node required = volume["spec"]["nodeAffinity"]["required"];
  const bool matches = any_term_matches(required["nodeSelectorTerms"], node);
  if (!volume["spec"]["nfs"]) return matches;
  return (matches || !required) && is_condition_true(node["status"], "Ready");
}

}  // namespace coracle::api
