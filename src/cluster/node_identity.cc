// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/node_identity.h"

#include "api/conditions.h"
#include "base/bytes.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kServerLabel = "node-role.kubernetes.io/control-plane";

}  // namespace

std::string_view internal_ip(json::Node node) {
  for (const json::Node each : node["status"]["addresses"]) {
    if (each["type"].string() == "InternalIP") return each["address"].string();
  }
  return {};
}

Result<> check_name(const api::Object& node, bool as_agent, std::string_view address) {
  json::Tree tree;
  const json::Node root = node.parse(tree);
  if (as_agent && root["metadata"]["labels"][kServerLabel])
    return fail(Code::kConflict, join({"\"", node.name(),
                                       "\" is the name of a server of this cluster; choose another "
                                       "with --node-name"}));
  const json::Node status = root["status"];
  if (!api::is_condition_true(status, "Ready")) return {};
  const std::string_view known = internal_ip(root);
  if (known.empty() || known == address) return {};
  return fail(
      Code::kConflict,
      join({"\"", node.name(), "\" is the name of a device that runs at ", known,
            "; choose another with --node-name, or stop that one and try again in a minute"}));
}

}  // namespace coracle::cluster
