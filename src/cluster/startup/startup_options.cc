// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/startup/startup_options.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/text_lines.h"
#include "cluster/foreign/kubelet_credentials.h"
#include "cluster/join_addresses.h"
#include "cluster/network_files.h"
#include "cluster/oidc/oidc_options.h"
#include "cluster/startup/admin_kubeconfig.h"
#include "cluster/startup/node_name.h"
#include "cluster/startup/rehearsal.h"
#include "config/node_taints.h"
#include "config/option_source.h"
#include "json/utf8.h"
#include "pki/join_token.h"

namespace coracle::cluster {

namespace {

Result<> resolve_role(std::string_view command, Config& config, port::Disk& disk) {
  if (!config.role.empty() && config.role != "server" && config.role != "agent")
    return fail(Code::kBadRequest,
                join({"role: invalid value \"", config.role, "\": expected server or agent"}));
  const bool is_server = has_server_state(disk, config.data_dir);
  const bool is_agent = has_agent_state(disk, config.data_dir);
  if (command != "start") {
    if (!config.role.empty() && config.role != command)
      config.skipped.push_back(join({"the role is ", config.role, ", but the command is `coracle ",
                                     command, "`; use `coracle start`, or remove `role`"}));
    config.role = command;
  } else if (config.role.empty()) {
    config.role = is_agent && !is_server ? "agent" : "server";
  } else if (config.role == "agent" && is_server && !is_agent && config.join.empty() &&
             config.server.empty()) {
    config.skipped.emplace_back("role: this device is a server; as an agent it needs `join`");
    config.role = "server";
  }
  return {};
}

Result<> read_token_file(Config& config, port::Disk& disk) {
  constexpr size_t kTokenFileBytesMax = 64 * 1024;
  const std::string bytes = TRY(disk.read_file(config.token_file, kTokenFileBytesMax));
  const std::vector<std::string> lines =
      text_lines(std::string(TRY(json::utf8_text(bytes).with(config.token_file))));
  if (lines.size() != 1)
    return fail(Code::kBadRequest, config.token_file + " must have one line, the join token");
  config.token = lines.front();
  return {};
}

bool is_own_name(const Config& config, std::string_view host) {
  for (const std::string& names : config.tls_san) {
    if (has_word(lower_case(names), ',', host)) return true;
  }
  for (const std::string& addresses : config.node_external_ip) {
    if (has_word(addresses, ',', host)) return true;
  }
  return host == "localhost" || host == "127.0.0.1" || host == "::1" ||
         host == config.advertise_address || host == config.node_name ||
         has_word(config.node_ip, ',', host);
}

Result<> join_by_server_option(Config& config, port::Disk& disk) {
  const bool is_founder = disk.stat(config.data_dir + kFoundedFile).has_value();
  const Result<std::vector<port::Endpoint>> servers = parse_join_addresses(config.server);
  if (!servers)
    return fail(Code::kBadRequest, join({"server: invalid URL \"", config.server,
                                         "\": use the form https://192.0.2.1:6443"}));
  if (config.role == "server" && is_founder && disk.stat(config.data_dir + "/store")) {
    if (is_own_name(config, servers->front().host)) return {};
    return fail(Code::kConflict,
                join({"server: this device has created a cluster and does not join ", config.server,
                      "; remove the option, or to join another cluster, empty ", config.data_dir}));
  }
  if (config.role == "server" && config.token.empty() && !has_server_state(disk, config.data_dir))
    return fail(Code::kBadRequest,
                join({"server: joining ", config.server,
                      " needs a token; to create a cluster, remove the option, and give that URL "
                      "to `coracle kubeconfig --server`"}));
  config.join = config.server;
  return {};
}

// One file serves the servers and the agents of a fleet, so these are no errors.
void warn_about_unused_keys(Config& config, port::Disk& disk) {
  if (config.role == "agent" && config.kubeconfig != config.write_kubeconfig &&
      !joins_by_kubeconfig(config, disk))
    config.warnings.push_back(join(
        {"\"kubeconfig\" has no effect on an agent of Coracle's servers; to join another control "
         "plane, remove the option join and ",
         config.data_dir, "/agent.json"}));
  // The supervisor that starts this daemon reads the same files.
  const uint16_t running = (config.role == "server" ? kServer : kAgent) | kSupervisorCommand;
  // An image whose devices get their role from another file has the keys of both roles.
  const bool serves_both_roles = std::ranges::any_of(config.key_sources, [&](const auto& source) {
    return source.first == "role" && source.second != config.config;
  });
  for (const auto& [key, path] : config.key_sources) {
    const uint32_t commands = find_option(key)->commands;
    if ((commands & running) != 0) continue;
    if (serves_both_roles && path == config.config && (commands & kServer) != 0) continue;
    config.warnings.push_back(
        join({path, ": \"", key, "\" has no effect on `coracle ", config.role, "`; it is for ",
              (commands & kServer) != 0 ? "servers" : "other commands"}));
  }
}

// Only a running cluster issues tokens that name its CA.
void warn_about_token_without_join(Config& config) {
  const Result<pki::JoinToken> token = pki::parse_join_token(config.token);
  if (config.role != "server" || !config.join.empty() || !token || token->pin.empty()) return;
  config.warnings.emplace_back(
      "the token is of an existing cluster, but `join` is not set; if that cluster is not found, "
      "this server creates a new one");
}

}  // namespace

Result<> resolve_startup_options(std::string_view command,
                                 Config& config,
                                 port::Disk& disk,
                                 ResolveOptions resolve_backups) {
  const auto skip_on_error = [&](const Result<>& outcome) {
    if (!outcome) config.skipped.push_back(outcome.error().message);
  };
  TRY(resolve_role(command, config, disk));
  TRY(resolve_rehearsal(config, disk));
  TRY(node_taints_json(config.node_taint));
  TRY(kubeconfig_mode(config));
  const bool is_first_start =
      !has_server_state(disk, config.data_dir) && !has_agent_state(disk, config.data_dir);
  if (!config.token_file.empty()) {
    Result<> read = read_token_file(config, disk).with("token-file");
    // Not as an invalid configuration, which the init system would not retry: it may come later.
    if (!read && is_first_start && config.skipped.empty()) return read;
    skip_on_error(read);
  }
  const bool joins = !config.join.empty() || !config.server.empty();
  if (config.role == "server" && joins && !config.server_token.empty())
    std::swap(config.token, config.server_token);
  if (config.join.empty() && !config.server.empty())
    skip_on_error(join_by_server_option(config, disk));
  if (!config.join.empty() && is_first_start) TRY(parse_join_addresses(config.join));
  if (config.role == "server") skip_on_error(resolve_backups(config, disk));
  if (config.role == "server") skip_on_error(resolve_oidc_options(config, disk));
  warn_about_unused_keys(config, disk);
  if (is_first_start) warn_about_token_without_join(config);
  return is_first_start ? refuse_skipped_keys(config) : Result<>();
}

}  // namespace coracle::cluster
