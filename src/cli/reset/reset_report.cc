// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/reset/reset_report.h"

#include "base/bytes.h"
#include "cli/io/pause.h"
#include "cli/remote/api_session.h"
#include "cluster/agent_identity.h"
#include "cluster/join.h"
#include "cluster/member_file.h"
#include "cluster/startup/node_name.h"
#include "config/layout.h"

namespace coracle::cli {
namespace {

constexpr std::string_view kEventsPath = "/api/v1/namespaces/default/events";
constexpr size_t kReportRounds = 10;

std::string event_name(std::string_view retirement) {
  return join({"reset.", retirement});
}

}  // namespace

std::string reset_event_path(std::string_view retirement) {
  return join({kEventsPath, "/", event_name(retirement)});
}

Result<ResetReport> ResetReport::prepare(port::Disk& disk, const Config& config) {
  ResetReport report;
  report.retirement_ = config.retirement;
  if (!cluster::has_server_state(disk, config.data_dir)) {
    cluster::AgentIdentity agent =
        TRY(cluster::read_agent_identity(disk, cluster::agent_identity_path(config.data_dir)));
    report.node_ = std::move(agent.node_name);
    report.servers_ = std::move(agent.servers);
    report.tls_ = cluster::api_server_tls(std::move(agent.authority_pem), agent.own);
    return report;
  }
  const std::string pki = config.data_dir + "/pki/";
  pki::KeyAndCertificate admin;
  admin.key_pem = TRY(disk.read_file(pki + "admin.key"));
  admin.certificate_pem = TRY(disk.read_file(pki + "admin.crt"));
  report.node_ = TRY(find_node_name(config, disk));
  report.servers_ = TRY(cluster::read_known_members(disk, config.data_dir)).others;
  report.tls_ = cluster::api_server_tls(TRY(disk.read_file(pki + "ca.crt")), admin);
  return report;
}

Result<> ResetReport::send(const Result<ResetOutcome>& outcome) const {
  const bool is_done = outcome && !outcome->has_keys_left;
  std::string message = outcome ? "" : outcome.error().message;
  for (const std::string& line : outcome ? outcome->remains : std::vector<std::string>())
    message += join({message.empty() ? "" : "\n", line});
  json::Tree tree;
  const json::Node event = tree.make_object();
  event.object("metadata").set("name", event_name(retirement_));
  event.object("involvedObject").set("kind", "Node");
  event.object("involvedObject").set("name", node_);
  event.set("type", is_done ? "Normal" : "Warning");
  event.set("reason", !is_done                         ? "DeviceResetIncomplete"
                      : outcome->is_free_space_cleared ? kResetDoneReason
                                                       : kResetUnclearedReason);
  event.set("message", message);
  port_linux::Machine machine;
  Result<> sent = fail(Code::kUnavailable, "no server is known");
  for (size_t attempt = 0; attempt < kReportRounds * servers_.size(); ++attempt) {
    const auto session = TRY(ApiSession::open(machine, servers_[attempt % servers_.size()], tls_));
    http::Request request = session->new_request("POST", std::string(kEventsPath));
    request.body = json::write(event);
    const Result<std::string> answer = session->ask(std::move(request));
    if (answer || session->status() == 409) return {};
    sent = answer.error();
    pause(machine, seconds(1));
  }
  return sent;
}

}  // namespace coracle::cli
