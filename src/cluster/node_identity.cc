// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/node_identity.h"

#include <algorithm>

#include "api/conditions.h"
#include "api/credential_records.h"
#include "api/pod/shared_images.h"
#include "base/bytes.h"

namespace coracle::cluster {

namespace {

bool matches(std::string_view pattern, std::string_view name) {
  const size_t dot = name.find('.');
  if (pattern.starts_with("*.") && dot != name.npos)
    return lower_case(pattern.substr(1)) == name.substr(dot);
  return lower_case(pattern) == name;
}

}  // namespace

bool is_reserved_name(const api::State& state,
                      const std::vector<std::string>& own_names,
                      std::string_view name) {
  // Webhooks and aggregated APIs without a caBundle are verified as <service>.<namespace>.svc.
  if (name.ends_with(".svc")) return true;
  constexpr std::string_view kServicePrefix = "kubernetes.default.svc";
  for (const std::string& own : own_names) {  // This one ends with the cluster's domain.
    if (own.starts_with(join({kServicePrefix, "."})) &&
        name.ends_with(own.substr(kServicePrefix.size())))
      return true;
  }
  for (const std::string& own : own_names) {
    if (matches(own, name)) return true;
  }
  const std::string prefix = join({api::kRecordPrefix, "server-"});
  for (const api::ObjectRef& server :
       api::list_by_prefix(state, api::kConfigMap, api::kRecordNamespace, prefix)) {
    // Left by a removed server that returns as an agent. The names of members are checked apart.
    if (server->name() == api::record_name("server", name)) continue;
    json::Tree tree;
    for (const json::Node other : api::parse_record(server, tree)["names"]) {
      if (matches(other.string(), name)) return true;
    }
  }
  return false;
}

std::string_view internal_ip(json::Node node) {
  for (const json::Node each : node["status"]["addresses"]) {
    if (each["type"].string() == "InternalIP") return each["address"].string();
  }
  return {};
}

Result<> check_name(const api::Object& node, std::string_view address, bool is_agent) {
  json::Tree tree;
  const json::Node root = node.parse(tree);
  const json::Node status = root["status"];
  if (!api::is_condition_true(status, "Ready")) return {};
  const std::string_view known = internal_ip(root);
  if (known.empty() || known == address) {
    if (!is_agent) return {};
    // A reflashed device, or a Pod of the node that has the name.
    Error wait =
        fail(Code::kConflict, join({"node \"", node.name(),
                                    "\" is still Ready; its name is "
                                    "free when it is NotReady, or after `coracle node revoke`"}));
    wait.retry_after_s = 5;
    return wait;
  }
  return fail(
      Code::kConflict,
      join({"\"", node.name(), "\" is the name of a device that runs at ", known,
            "; choose another with --node-name, or stop that one and try again in a minute"}));
}

std::string new_node_body(std::string_view name,
                          std::string_view identity,
                          std::string_view taints_json) {
  json::Tree tree;
  const json::Node node = tree.make_object();
  node.set("kind", "Node");
  node.set("apiVersion", "v1");
  const json::Node metadata = node.object("metadata");
  metadata.set("name", name);
  if (!identity.empty()) metadata.object("annotations").set(api::kIdentityAnnotation, identity);
  json::Tree taints;
  if (const Result<json::Node> parsed = taints.parse(taints_json))
    node.object("spec").set("taints", *parsed);
  return json::write(node);
}

std::string takeover_patch(std::string_view identity, std::string_view hardware) {
  json::Tree tree;
  const json::Node metadata = tree.make_object().object("metadata");
  const json::Node annotations = metadata.object("annotations");
  if (hardware.empty())
    annotations.set_null(api::kHardwareAnnotation);
  else
    annotations.set(api::kHardwareAnnotation, hardware);
  if (!identity.empty()) {
    annotations.set(api::kIdentityAnnotation, identity);
    metadata.object("labels").set_null(api::kServerNodeLabel);
  }
  return json::write(tree.root());
}

bool is_known_server(const api::State& state,
                     const std::vector<store::Member>& members,
                     std::string_view name) {
  if (std::ranges::find(members, name, &store::Member::name) != members.end()) return true;
  const api::ObjectRef node = state.get(api::kNode, {}, name);
  json::Tree tree;
  return node && node->parse(tree)["metadata"]["labels"][api::kServerNodeLabel];
}

bool is_node_of_member(const api::Object& node, const std::vector<store::Member>& members) {
  json::Tree tree;
  const json::Node root = node.parse(tree);
  if (!root["metadata"]["labels"][api::kServerNodeLabel]) return false;
  const std::string host = join({internal_ip(root), ":"});
  return std::ranges::any_of(members, [&](const store::Member& member) {
    return member.addresses.empty() || member.addresses.front().starts_with(host);
  });
}

}  // namespace coracle::cluster
