// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/cni/cni_config.h"

#include <algorithm>

#include "api/network/attachments.h"
#include "base/bytes.h"
#include "json/utf8.h"

namespace coracle::node {
namespace {

constexpr size_t kAttachmentRecordBytesMax = size_t{64} * 1024;
constexpr std::string_view kRuntimeCapabilities[] = {"ips", "mac", "bandwidth", "portMappings"};

bool any_plugin_takes(json::Node network, std::string_view capability) {
  for (const json::Node plugin : network["plugins"]) {
    if (plugin["runtimeConfig"][capability]) return true;
  }
  return false;
}

void complete_plugin(json::Node plugin, json::Node selection, std::string_view lease_directory) {
  for (const std::string_view capability : kRuntimeCapabilities) {
    if (selection[capability] && plugin["capabilities"][capability].boolean())
      plugin.object("runtimeConfig").set(capability, selection[capability]);
  }
  plugin.remove("capabilities");
  for (const json::Node argument : selection["cni-args"])
    plugin.object("args").object("cni").set(argument.key(), argument);
  const json::Node ipam = plugin["ipam"];
  if (ipam["type"].string() == "host-local" && ipam["dataDir"].string().empty())
    ipam.set("dataDir", lease_directory);
  if (ipam["type"].string() == "dhcp" && ipam["daemonSocketPath"].string().empty())
    ipam.set("daemonSocketPath", kDhcpSocket);
}

// The error does not tell a tenant whether another namespace has a definition of that name.
Result<> add_plugins(json::Node network,
                     std::string_view pod_ns,
                     const api::State& state,
                     std::string_view lease_directory) {
  const json::Node selection = network["selection"];
  const std::string_view ns = selection["namespace"].string();
  const api::Kind* kind = api::attachment_kind();
  const api::ObjectRef object =
      kind ? state.get(*kind, ns, selection["name"].string()) : api::ObjectRef();
  json::Tree definition_tree;
  const json::Node definition = object ? object->parse(definition_tree) : json::Node();
  if (ns != pod_ns &&
      definition["metadata"]["annotations"][api::kSharedNetworkAnnotation].string() != "true")
    return fail(Code::kForbidden, join({"not found, or not shared by the annotation ",
                                        api::kSharedNetworkAnnotation, "=true"}));
  if (!object) return fail(Code::kNotFound, "not found");
  json::Tree list_tree;
  const json::Node list = TRY(api::plugin_list(definition, list_tree));
  for (const json::Node plugin : network.set("plugins", list["plugins"])) {
    plugin.set("name", list["name"]);
    if (list["cniVersion"]) plugin.set("cniVersion", list["cniVersion"]);
    complete_plugin(plugin, selection, lease_directory);
  }
  for (const std::string_view capability : {"bandwidth", "portMappings"}) {
    if (selection[capability] && !any_plugin_takes(network, capability))
      return fail(Code::kBadRequest, join({"no plugin has the capability ", capability}));
  }
  return {};
}

std::string quoted_output(std::string_view text) {
  std::string quoted;
  json::write_string(quoted, json::utf8_prefix(trim(text), 300));
  return quoted;
}

// Before version 0.3.0 a result has "ip4" and "ip6" in place of "ips".
std::vector<json::Node> result_ips(json::Node result) {
  std::vector<json::Node> all;
  for (const json::Node ip : result["ips"])
    all.push_back(ip);
  for (const json::Node ip : {result["ip4"], result["ip6"]}) {
    if (ip.is_object()) all.push_back(ip);
  }
  return all;
}

std::optional<Ip> without_prefix(std::string_view text) {
  return parse_ip(text.substr(0, text.find('/')));
}

std::optional<Ip> result_address(json::Node ip) {
  return without_prefix(ip["address"].string(ip["ip"].string()));
}

}  // namespace

json::Node interface_in_pod(json::Node network) {
  for (const json::Node interface : network["result"]["interfaces"]) {
    if (!interface["sandbox"].string().empty() &&
        interface["name"].string() == network["selection"]["interface"].string())
      return interface;
  }
  return {};
}

Result<std::string> make_attachment_record(json::Node pod,
                                           const api::State& state,
                                           std::string_view lease_directory) {
  json::Tree selection_tree;
  json::Tree tree;
  const json::Node record = tree.make_object();
  const std::string_view ns = pod["metadata"]["namespace"].string();
  record.set("namespace", ns);
  record.set("name", pod["metadata"]["name"]);
  std::string text;
  for (const json::Node selection : TRY(api::selected_networks(pod, selection_tree))) {
    const json::Node network = record.array("networks").append_object();
    network.set("selection", selection);
    TRY(add_plugins(network, ns, state, lease_directory)
            .with("NetworkAttachmentDefinition " + network_name(network)));
    text = json::write(record);
    if (text.size() > kAttachmentRecordBytesMax)
      return fail(Code::kTooLarge, "the configurations of the Pod's networks exceed 64 KiB");
  }
  return text;
}

std::string network_name(json::Node network) {
  return join(
      {network["selection"]["namespace"].string(), "/", network["selection"]["name"].string()});
}

bool uses_own_dhcp_daemon(json::Node network) {
  for (const json::Node plugin : network["plugins"]) {
    if (plugin["ipam"]["daemonSocketPath"].string() == kDhcpSocket) return true;
  }
  return false;
}

// Many definitions lack the capabilities ips and mac, because Multus also passes them this way.
std::string cni_arguments(json::Node record, json::Node network, std::string_view uid) {
  std::string text = join({"IgnoreUnknown=true;K8S_POD_NAMESPACE=", record["namespace"].string(),
                           ";K8S_POD_NAME=", record["name"].string(),
                           ";K8S_POD_INFRA_CONTAINER_ID=", uid, ";K8S_POD_UID=", uid});
  const json::Node selection = network["selection"];
  if (selection["mac"]) text += join({";MAC=", selection["mac"].string()});
  // host-local refuses a list here, so it is left out if every IPAM plugin gets the capability.
  bool needs_addresses = !any_plugin_takes(network, "ips");
  for (const json::Node plugin : network["plugins"])
    needs_addresses = needs_addresses || (plugin["ipam"] && !plugin["runtimeConfig"]["ips"]);
  if (!needs_addresses) return text;
  for (const json::Node ip : selection["ips"])
    text += join({ip == selection["ips"].first() ? ";IP=" : ",", ip.string()});
  return text;
}

Result<> check_plugin_exit(const port::PluginExit& exit) {
  if (exit.code == 0 && exit.signal == 0) return {};
  json::Tree tree;
  if (const Result<json::Node> error = tree.parse(exit.output); error && (*error)["msg"]) {
    const std::string_view details = (*error)["details"].string();
    return fail(Code::kUnavailable,
                join({(*error)["msg"].string(), details.empty() ? "" : "; ", details}));
  }
  const std::string& said = exit.errors.empty() ? exit.output : exit.errors;
  return fail(Code::kUnavailable, join({exit.signal > 0 ? "killed by signal " : "exited with code ",
                                        std::to_string(exit.signal > 0 ? exit.signal : exit.code),
                                        said.empty() ? "" : ": " + quoted_output(said)}));
}

Result<json::Node> parse_plugin_result(std::string_view output, json::Tree& tree) {
  const Result<json::Node> parsed = tree.parse(output);
  const json::Node result = parsed ? *parsed : json::Node();
  const std::vector<json::Node> ips = result_ips(result);
  bool is_valid = (result["cniVersion"].is_string() || !ips.empty()) && !result["code"];
  for (const json::Node list : {result["ips"], result["interfaces"]})
    is_valid = is_valid && (!list || list.is_null() || list.is_array());
  for (const json::Node ip : ips)
    is_valid = is_valid && result_address(ip);
  if (is_valid) return result;
  return fail(Code::kUnavailable, "printed no valid CNI result: " + quoted_output(output));
}

Result<> check_requests_met(json::Node network) {
  const json::Node selection = network["selection"];
  const std::vector<json::Node> ips = result_ips(network["result"]);
  std::string_view missing;
  for (const json::Node wanted : selection["ips"]) {
    if (std::ranges::count(ips, without_prefix(wanted.string()), result_address) == 0)
      missing = wanted.string();
  }
  const std::string_view mac = selection["mac"].string();
  if (!mac.empty() && lower_case(interface_in_pod(network)["mac"].string(mac)) != lower_case(mac))
    missing = mac;
  if (missing.empty()) return {};
  return fail(Code::kBadRequest,
              join({"its plugins did not assign the requested address ", missing}));
}

Result<std::vector<Ip>> default_gateways(json::Node network) {
  const json::Node wanted = network["selection"]["default-route"];
  std::vector<Ip> gateways;
  const auto add = [&](json::Node text) {
    if (const std::optional<Ip> gateway = parse_ip(text.string())) gateways.push_back(*gateway);
  };
  for (const json::Node each : wanted)
    add(each);
  if (!wanted || !gateways.empty()) return gateways;
  for (const json::Node ip : result_ips(network["result"]))
    add(ip["gateway"]);
  if (!gateways.empty()) return gateways;
  return fail(Code::kBadRequest, "default-route is empty, and the plugins name no gateway");
}

std::string network_status(json::Node record, std::string_view pod_ips) {
  json::Tree tree;
  const json::Node all = tree.detached_array();
  const json::Node first = all.append_object();
  first.set("name", "coracle");
  first.set("interface", "eth0");
  for (const std::string_view ip : split(pod_ips, ','))
    first.array("ips").append(ip);
  first.set("default", true);
  first.object("dns");
  for (const json::Node network : record["networks"]) {
    const json::Node status = all.append_object();
    status.set("name", network_name(network));
    status.set("interface", network["selection"]["interface"]);
    for (const json::Node ip : result_ips(network["result"]))
      status.array("ips").append(result_address(ip).value_or(Ip()).text());
    status.set("mac", interface_in_pod(network)["mac"]);
    status.set("dns", network["result"]["dns"]);
    status.object("dns");
    if (const Result<std::vector<Ip>> gateways = default_gateways(network)) {
      for (const Ip& gateway : *gateways)
        status.array("gateway").append(gateway.text());
    }
  }
  return json::write(all);
}

bool is_own_network_status(std::string_view value) {
  return value.starts_with(R"([{"name":"coracle",)");
}

}  // namespace coracle::node
