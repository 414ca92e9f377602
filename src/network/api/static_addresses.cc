// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/api/static_addresses.h"

#include "api/network/attachments.h"
#include "base/bytes.h"

namespace coracle::api {

std::vector<StaticAddress> static_addresses(json::Node selection, json::Node plugins) {
  const json::Node first = plugins.first();
  std::string link(first["master"].string(first["bridge"].string()));
  if (link.empty()) link = join({selection["namespace"].string(), "/", selection["name"].string()});
  if (const int64_t vlan = first["vlanId"].integer(first["vlan"].integer()); vlan != 0)
    link += join({".", std::to_string(vlan)});
  std::vector<StaticAddress> all;
  const auto add = [&](std::string_view text) {
    if (const std::optional<Ip> address = parse_ip(text.substr(0, text.find('/'))))
      all.push_back({link, *address});
  };
  for (const json::Node list : {selection["ips"], selection["cni-args"]["ips"]}) {
    for (const json::Node each : list)
      add(each.string());
  }
  if (!all.empty() || first["ipam"]["type"].string() != "static") return all;
  for (const json::Node each : first["ipam"]["addresses"])
    add(each["address"].string());
  return all;
}

std::vector<StaticAddress> static_addresses(const State& state, json::Node pod) {
  std::vector<StaticAddress> all;
  json::Tree tree;
  const Result<json::Node> networks = selected_networks(pod, tree);
  if (!networks || attachment_kind() == nullptr) return all;
  for (const json::Node selection : *networks) {
    const ObjectRef object =
        state.get(*attachment_kind(), selection["namespace"].string(), selection["name"].string());
    if (!object) {
      for (StaticAddress& each : static_addresses(selection, json::Node()))
        all.push_back(std::move(each));
      continue;
    }
    json::Tree definition_tree;
    json::Tree list_tree;
    const json::Node definition = object->parse(definition_tree);
    const Result<json::Node> list = plugin_list(definition, list_tree);
    if (!list) continue;
    // These plugins make a link that no other node can share.
    const bool is_per_node =
        definition["metadata"]["annotations"][kPerNodeNetworkAnnotation].string() == "true" ||
        has_word("ptp dummy tap", ' ', (*list)["plugins"].first()["type"].string());
    for (StaticAddress& each : static_addresses(selection, (*list)["plugins"])) {
      each.is_per_node = is_per_node;
      all.push_back(std::move(each));
    }
  }
  return all;
}

std::string missing_definition(const State& state, json::Node pod) {
  json::Tree tree;
  const Result<json::Node> networks = selected_networks(pod, tree);
  if (!networks || attachment_kind() == nullptr) return {};
  for (const json::Node selection : *networks) {
    const std::string_view ns = selection["namespace"].string();
    const std::string_view name = selection["name"].string();
    if (!state.get(*attachment_kind(), ns, name)) return join({ns, "/", name});
  }
  return {};
}

}  // namespace coracle::api
