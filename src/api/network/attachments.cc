// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/network/attachments.h"

#include <algorithm>

#include "api/crd/custom_kinds.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "json/utf8.h"

namespace coracle::api {
namespace {

constexpr size_t kSelectedNetworksMax = 16;
constexpr size_t kChainedPluginsMax = 8;
constexpr size_t kNetworkTextBytesMax = size_t{16} * 1024;
constexpr size_t kInterfaceNameMax = 15;
constexpr size_t kCniNameMax = 253;
constexpr std::string_view kDefaultNetworkAnnotation = "v1.multus-cni.io/default-network";
constexpr std::string_view kResourceNameAnnotation = "k8s.v1.cni.cncf.io/resourceName";

Error bad_network(std::string_view what, std::string_view value) {
  std::string message = join({what, " "});
  json::write_string(message, json::utf8_prefix(value, 100));
  return fail(Code::kBadRequest, std::move(message));
}

// CNI's rule for names. Such a name is never a path.
bool is_cni_name(std::string_view name, size_t size_max) {
  constexpr std::string_view kAllowed = "_.-0123456789abcdefghijklmnopqrstuvwxyz";
  return !name.empty() && name.size() <= size_max && name.find_first_of("_.-") != 0 &&
         lower_case(name).find_first_not_of(kAllowed) == std::string::npos;
}

bool is_hardware_address(std::string_view text, size_t bytes) {
  const std::vector<std::string_view> parts = split(text, ':');
  return parts.size() == bytes && std::ranges::all_of(parts, [](std::string_view part) {
           return part.size() == 2 && from_hex(lower_case(part));
         });
}

bool is_address_list(json::Node list, bool allows_prefix) {
  for (const json::Node each : list) {
    if (!parse_ip(each.string()) && !(allows_prefix && parse_cidr(each.string()))) return false;
  }
  return list.is_array();
}

// Nothing if the field is unknown.
std::optional<bool> is_valid_selection_field(json::Node field) {
  const std::string_view key = field.key();
  if (key == "name") return dns1123_subdomain_problem(field.string()).empty();
  if (key == "namespace") return dns1123_label_problem(field.string()).empty();
  if (key == "interface") return is_cni_name(field.string(), kInterfaceNameMax);
  if (key == "ips" || key == "default-route") return is_address_list(field, key == "ips");
  if (key == "mac") return is_hardware_address(field.string(), 6);
  if (key == "cni-args" || key == "bandwidth") return field.is_object();
  if (key == "portMappings") return field.is_array();
  return std::nullopt;
}

// Multus reads keys in any case, and has a second name for `interface`.
void normalize_selection(json::Node network) {
  for (const json::Node field : network) {
    const std::string key = lower_case(field.key());
    const std::string_view name = key == "interfacerequest" ? "interface"
                                  : key == "portmappings"   ? "portMappings"
                                                            : std::string_view(key);
    // Go writes these for absent fields.
    const bool is_absent = field.is_null() || field.string("-").empty();
    if (!is_absent && name == field.key()) continue;
    if (!is_absent && !network[name]) network.set(name, field);
    network.remove_child(field);
  }
  std::string mac(network["mac"].string());
  std::ranges::replace(mac, '-', ':');
  if (!mac.empty()) network.set("mac", std::string_view(mac));
}

// Keys that Multus ignores are removed, and added to `ignored`.
Result<> check_selection(json::Node network, std::string& ignored) {
  normalize_selection(network);
  for (const json::Node field : network) {
    const std::optional<bool> is_valid = is_valid_selection_field(field);
    if (is_valid && !*is_valid)
      return bad_network(join({"invalid ", field.key()}), field.string(json::write(field)));
    if (is_valid) continue;
    if (has_word("infiniband-guid deviceid ipam-claim-reference", ' ', field.key()))
      return bad_network("unsupported field", field.key());
    if (ignored.size() < 200)
      ignored += bad_network(ignored.empty() ? "" : ",", field.key()).message;
    network.remove_child(field);
  }
  if (!network["name"]) return fail(Code::kBadRequest, "each network needs a name");
  return {};
}

// "a, plant/b@field0"
json::Node parse_short_selection(std::string_view text, json::Tree& tree) {
  const json::Node all = tree.detached_array();
  for (std::string_view rest : split(text, ',')) {
    if (trim(rest).empty()) continue;
    const json::Node network = all.append_object();
    if (const size_t slash = rest.find('/'); slash != rest.npos) {
      network.set("namespace", trim(rest.substr(0, slash)));
      rest.remove_prefix(slash + 1);
    }
    const size_t at = rest.find('@');
    network.set("name", trim(rest.substr(0, at)));
    if (at != rest.npos) network.set("interface", trim(rest.substr(at + 1)));
  }
  return all;
}

Result<json::Node> parse_selection(std::string_view text,
                                   std::string_view ns,
                                   json::Tree& tree,
                                   std::string& ignored) {
  if (text.size() > kNetworkTextBytesMax) return fail(Code::kTooLarge, "larger than 16 KiB");
  const bool is_json = text.find_first_of("[{\"") != text.npos;
  const json::Node all = is_json ? TRY(tree.parse(text)) : parse_short_selection(text, tree);
  if (!all.is_array() || all.size() > kSelectedNetworksMax)
    return fail(Code::kBadRequest, "must be a list of at most 16 networks");
  std::string interfaces = "lo,eth0";
  int number = 0;
  int default_routes = 0;
  for (const json::Node network : all) {
    TRY(check_selection(network, ignored));
    ++number;
    if (!network["namespace"]) network.set("namespace", ns);
    if (!network["interface"]) network.set("interface", "net" + std::to_string(number));
    const std::string_view interface = network["interface"].string();
    if (has_word(interfaces, ',', interface))
      return bad_network("the Pod already has the interface", interface);
    interfaces += join({",", interface});
    if (network["default-route"] && ++default_routes > 1)
      return fail(Code::kBadRequest, "only one network can have default-route");
  }
  return all;
}

Result<json::Node> parse_plugin_list(std::string_view text,
                                     std::string_view name,
                                     json::Tree& tree) {
  if (text.empty())
    return fail(Code::kBadRequest, "required; configuration files on the node are not supported");
  if (text.size() > kNetworkTextBytesMax) return fail(Code::kTooLarge, "larger than 16 KiB");
  const json::Node given = TRY(tree.parse(text));
  json::Node list = given;
  if (!given["plugins"]) {
    list = tree.detached_object();
    list.set("cniVersion", given["cniVersion"]);
    list.set("name", given["name"]);
    list.array("plugins").append(given);
  }
  if (list["name"].string().empty()) list.set("name", name);
  if (!is_cni_name(list["name"].string(), kCniNameMax))
    return bad_network("invalid name", list["name"].string());
  const json::Node plugins = list["plugins"];
  if (!plugins.is_array() || plugins.size() == 0 || plugins.size() > kChainedPluginsMax)
    return fail(Code::kBadRequest, "plugins must be a list of 1 to 8 objects");
  for (const json::Node plugin : plugins) {
    const std::string_view own = plugin["type"].string();
    const std::string_view ipam = plugin["ipam"]["type"].string();
    for (const std::string_view type : {own, ipam.empty() ? own : ipam}) {
      if (!is_cni_name(type, kCniNameMax))
        return bad_network("type must be the file name of a plugin, not", type);
    }
  }
  return list;
}

}  // namespace

std::string_view attachment_crd() {
  return R"({"kind":"CustomResourceDefinition","apiVersion":"apiextensions.k8s.io/v1","metadata":{)"
         R"("name":"network-attachment-definitions.k8s.cni.cncf.io"},"spec":{)"
         R"("group":"k8s.cni.cncf.io","scope":"Namespaced","names":{)"
         R"("plural":"network-attachment-definitions","singular":"network-attachment-definition",)"
         R"("kind":"NetworkAttachmentDefinition","shortNames":["nad","net-attach-def"]},)"
         R"("versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{)"
         R"("description":"A network on which Pods can have a second interface.","type":"object",)"
         R"("properties":{"spec":{"type":"object","properties":{"config":{"type":"string",)"
         R"("description":"A CNI configuration or configuration list, as JSON."}}}}}}}]}})";
}

const Kind* attachment_kind() {
  return intern_custom_kind(kAttachmentGroup, kAttachmentPlural, "v1",
                            "NetworkAttachmentDefinition", true);
}

bool is_attachment_kind(const Kind& kind) {
  return kind.plural == kAttachmentPlural && kind.group == kAttachmentGroup;
}

bool asks_for_networks(json::Node pod) {
  const json::Node annotations = pod["metadata"]["annotations"];
  return !annotations[kNetworksAnnotation].string().empty() ||
         !annotations[kDefaultNetworkAnnotation].string().empty();
}

Result<json::Node> selected_networks(json::Node pod, json::Tree& tree, std::string* ignored) {
  std::string unwanted;
  const json::Node annotations = pod["metadata"]["annotations"];
  if (!annotations[kDefaultNetworkAnnotation].string().empty())
    return bad_network("unsupported annotation", kDefaultNetworkAnnotation);
  return parse_selection(annotations[kNetworksAnnotation].string(),
                         pod["metadata"]["namespace"].string(), tree,
                         ignored != nullptr ? *ignored : unwanted)
      .with(kNetworksAnnotation);
}

std::vector<Key> attachments_of(json::Node pod) {
  std::vector<Key> keys;
  if (!asks_for_networks(pod) || attachment_kind() == nullptr) return keys;
  json::Tree tree;
  const Result<json::Node> networks = selected_networks(pod, tree);
  for (const json::Node network : networks ? *networks : json::Node()) {
    keys.push_back({attachment_kind(), std::string(network["namespace"].string()),
                    std::string(network["name"].string())});
  }
  return keys;
}

Result<json::Node> plugin_list(json::Node definition, json::Tree& tree) {
  if (definition["metadata"]["annotations"][kResourceNameAnnotation])
    return bad_network("unsupported annotation", kResourceNameAnnotation);
  return parse_plugin_list(definition["spec"]["config"].string(),
                           definition["metadata"]["name"].string(), tree)
      .with("spec.config");
}

}  // namespace coracle::api
