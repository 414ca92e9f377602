// SPDX-License-Identifier: GPL-2.0-or-later
// The gates of a firmware update: `coracle node prepare-reboot` before the reboot, and `coracle
// health` after it.
#include <string>
#include <vector>

#include "base/bytes.h"
#include "cli/io/pause.h"
#include "cli/io/status_device.h"
#include "cli/remote/api_session.h"
#include "cluster/agent_identity.h"
#include "cluster/tokens/bootstrap_token.h"
#include "control/control.h"
#include "control/health.h"
#include "json/tree.h"
#include "update/cli/commands.h"

namespace coracle::cli {

namespace {

constexpr Duration kGatePoll = milliseconds(500);
constexpr std::string_view kDefaultTimeout = "5m";

using Gate = Result<std::string> (*)(port_linux::Machine& machine, const std::string& socket);

// A daemon that has failed or waits to join has left its reason in the run directory.
Error explain_failure(port_linux::Machine& machine, const Config& config, const Error& error) {
  const AbsentDaemon daemon = find_why_absent(machine, config);
  if (!daemon.is_explained() || error.message.find(daemon.cause) != std::string::npos)
    return fail(Code::kUnavailable, error.message);
  return fail(Code::kUnavailable,
              join({error.message, "\nThe daemon last reported: ", daemon.cause}));
}

// With --wait, tries until the gate passes or the time is over. The error is the last one.
Result<int> pass_gate(const Config& config, Gate gate) {
  if (!config.timeout.empty() && !config.wait)
    return fail(Code::kBadRequest, "flag --timeout needs --wait");
  const std::optional<Duration> timeout =
      TRY(cluster::parse_ttl(config.timeout.empty() ? kDefaultTimeout : config.timeout)
              .with("timeout"));
  port_linux::Machine machine;
  const Mono start = machine.clock().now();
  for (;;) {
    const Result<std::string> passed = gate(machine, control::control_path(config.run_dir));
    if (passed) {
      print(*passed);
      return 0;
    }
    if (!config.wait || (timeout && machine.clock().now() - start >= *timeout))
      return explain_failure(machine, config, passed.error());
    pause(machine, kGatePoll);
  }
}

Result<std::string> health_gate(port_linux::Machine& machine, const std::string& socket) {
  TRY(control::ask_daemon(machine, socket, {std::string(control::kHealthCommand)}));
  return std::string("healthy\n");
}

// Fails if the server does not answer.
Result<bool> is_server_ready(port_linux::Machine& machine, json::Node server, std::string_view ca) {
  const port::Endpoint endpoint = TRY(cluster::parse_server(server["address"].string()));
  http::TlsClientOptions tls;
  tls.ca_pem = ca;
  tls.server_name = "kubernetes";
  const auto session = TRY(ApiSession::open(machine, endpoint, tls));
  const Result<std::string> ready = session->get("/readyz");
  if (!ready && session->status() == 0) return ready.error();
  return ready.has_value();
}

// A server that goes down between the probe and the lock holds the lock, or has failed unasked.
Result<std::string> reboot_gate(port_linux::Machine& machine, const std::string& socket) {
  const std::string text = TRY(control::ask_daemon(machine, socket, {"reboot", "servers"}));
  if (text.empty()) return std::string("This agent may reboot now.\n");
  json::Tree tree;
  const json::Node cluster = TRY(tree.parse(text));
  for (const json::Node server : cluster["servers"]) {
    const Result<bool> ready = is_server_ready(machine, server, cluster["ca"].string());
    if (ready && *ready) continue;
    const std::string_view name = server["name"].string();
    if (ready)
      return fail(Code::kUnavailable,
                  join({"server \"", name, "\" is not ready; run `coracle health` on it"}));
    return fail(
        Code::kUnavailable,
        join({"server \"", name, "\" is down (", ready.error().message,
              "); start it, or remove a lost one with `coracle member remove ", name, "`"}));
  }
  TRY(control::ask_daemon(machine, socket, {"reboot", "lock"}));
  return join({"This server may reboot now.",
               cluster["servers"].size() < 2 ? " The API is unavailable until it is back." : "",
               "\n"});
}

}  // namespace

Result<int> run_health(const Arguments& arguments) {
  return pass_gate(arguments.config, health_gate);
}

Result<int> run_prepare_reboot(const Arguments& arguments) {
  return pass_gate(arguments.config, reboot_gate);
}

Result<int> run_cancel_reboot(const Arguments& arguments) {
  std::vector<std::string> words{"reboot", "unlock"};
  words.insert(words.end(), arguments.positional.begin() + 1, arguments.positional.end());
  port_linux::Machine machine;
  TRY(control::ask_daemon(machine, control::control_path(arguments.config.run_dir), words));
  print("Another server may reboot now.\n");
  return 0;
}

}  // namespace coracle::cli
