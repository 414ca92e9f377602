// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/agent_identity.h"

#include <algorithm>

#include "api/ports.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "cluster/damaged_file.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kRemedy =
    "remove it and start with --join and a token from `coracle token create`; Pods, images and "
    "volumes are kept";

Result<> read_terms(AgentIdentity& identity, json::Node from) {
  const auto text = [&](std::string_view name, std::string& to) -> Result<> {
    to = std::string(from[name].string());
    if (to.empty()) return fail(Code::kCorrupt, join({name, ": required field is missing"}));
    return {};
  };
  TRY(text("authority", identity.authority_pem));
  TRY(text("certificate", identity.own.certificate_pem));
  TRY(text("clusterCidr", identity.cluster_cidr));
  TRY(text("serviceCidr", identity.service_cidr));
  TRY(text("clusterDns", identity.cluster_dns));
  TRY(text("clusterDomain", identity.cluster_domain));
  std::vector<port::Endpoint> servers;
  for (const json::Node server : from["servers"]) {
    if (auto parsed = parse_server(server.string())) servers.push_back(std::move(*parsed));
  }
  if (!servers.empty()) identity.servers = std::move(servers);
  return {};
}

}  // namespace

std::string agent_identity_path(const std::string& data_directory) {
  return data_directory + "/agent.json";
}

Result<AgentIdentity> read_agent_identity(port::Disk& disk, const std::string& path) {
  const std::string text = TRY(disk.read_file(path));
  json::Tree tree;
  const json::Node root = TRY(parse_checked_file(tree, text, path, kRemedy));
  AgentIdentity identity;
  identity.node_name = std::string(root["nodeName"].string());
  identity.own.key_pem = std::string(root["key"].string());
  identity.starts = static_cast<uint64_t>(std::max<int64_t>(0, root["starts"].integer()));
  identity.token_digest = root["tokenDigest"].string();
  if (const Result<> read = read_terms(identity, root); !read)
    return damaged_file(path, read.error().message, kRemedy);
  if (identity.node_name.empty() || identity.own.key_pem.empty() || identity.servers.empty())
    return damaged_file(path, "required fields are missing", kRemedy);
  if (!pki::read_certificate(identity.own.certificate_pem) ||
      !pki::read_certificate(identity.authority_pem))
    return damaged_file(path, "a certificate cannot be read", kRemedy);
  return identity;
}

std::string agent_identity_text(const AgentIdentity& identity) {
  json::Tree tree;
  const json::Node root = tree.make_object();
  const auto put = [&](std::string_view name, const std::string& value) {
    root.set(name, std::string_view(value));
  };
  put("nodeName", identity.node_name);
  put("key", identity.own.key_pem);
  put("certificate", identity.own.certificate_pem);
  put("authority", identity.authority_pem);
  put("tokenDigest", identity.token_digest);
  put_networks(root, identity);
  root.set("starts", static_cast<int64_t>(identity.starts));
  for (const port::Endpoint& server : identity.servers)
    root.array("servers").append(std::string_view(endpoint_text(server)));
  return json::write_checked(root);
}

Result<> take_join_answer(AgentIdentity& identity, json::Node answer) {
  AgentIdentity taken = identity;
  TRY(read_terms(taken, answer));
  if (!identity.servers.empty()) taken.servers = identity.servers;  // it names only who gave it
  identity = std::move(taken);
  return {};
}

Result<port::Endpoint> parse_server(std::string_view text) {
  constexpr std::string_view kScheme = "https://";
  std::string_view rest = text;
  if (rest.starts_with(kScheme)) rest.remove_prefix(kScheme.size());
  const std::optional<HostPort> server = parse_host_port(rest, api::kApiPort);
  if (!server || !parse_ip(server->host))
    return fail(Code::kBadRequest, join({"join: invalid server address \"", text,
                                         "\": use the form 192.0.2.1 or 192.0.2.1:6443"}));
  return port::Endpoint{server->host, server->port};
}

std::string endpoint_text(const port::Endpoint& endpoint) {
  return host_and_port(endpoint.host, endpoint.port);
}

}  // namespace coracle::cluster
