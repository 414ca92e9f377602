// SPDX-License-Identifier: GPL-2.0-or-later
// The JSON that goes to CNI plugins and comes from them. These functions do no I/O.
//
// An attachment record says all that ADD and DEL need for one Pod (docs/formats.md):
//   {"namespace", "name", "networks": [{"selection", "plugins": [...], "result"}]}
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/ip.h"
#include "json/tree.h"
#include "port/plugin_host.h"

namespace coracle::node {

// Relative to the Pod's directory, in which plugins run: a socket's path may have only 107 bytes.
inline constexpr std::string_view kDhcpSocket = "coracle-dhcp.sock";

// The record for a Pod's annotation, without results. It is empty if the Pod selects no network.
// host-local keeps its addresses in `lease_directory`, unless a definition names another.
Result<std::string> make_attachment_record(json::Node pod,
                                           const api::State& state,
                                           std::string_view lease_directory);

std::string network_name(json::Node network);     // "plant/field"
json::Node interface_in_pod(json::Node network);  // of its result; null if that lists none
bool uses_own_dhcp_daemon(json::Node network);
std::string cni_arguments(json::Node record, json::Node network, std::string_view uid);

Result<> check_plugin_exit(const port::PluginExit& exit);
Result<json::Node> parse_plugin_result(std::string_view output, json::Tree& tree);
// These need the network's result.
Result<> check_requests_met(json::Node network);
Result<std::vector<Ip>> default_gateways(json::Node network);
// The value of the annotation network-status. `pod_ips` are separated by commas.
std::string network_status(json::Node record, std::string_view pod_ips);
bool is_own_network_status(std::string_view value);

}  // namespace coracle::node
