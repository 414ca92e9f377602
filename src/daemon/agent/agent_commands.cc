// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/agent/agent_commands.h"

#include "cluster/instance_book.h"
#include "control/agent_status.h"
#include "control/health.h"
#include "network/api/added_pod_ranges.h"

namespace coracle::daemon {

namespace {

std::string missing_pod_range(ApiConnection& connection, const std::string& node) {
  const api::State& known = connection.client().state();
  if (connection.is_foreign() || !known.get(api::kNode, {}, node) || own_pod_range(known, node))
    return {};
  return api::pod_range_wait_message(known);
}

}  // namespace

Result<> AgentCommands::listen() {
  return control_.listen(state_.platform.network(), control::control_path(state_.config.run_dir));
}

void AgentCommands::on_command(uint64_t token, const std::vector<std::string>& words) {
  if (node_.agent() != nullptr) images_.open(node_.agent()->images());
  if (images_.take(token, words) || stops_.take(token, words, node_.agent_with_pods())) return;
  control_.answer(token, answer(words));
}

Result<std::string> AgentCommands::answer(const std::vector<std::string>& words) {
  if (!words.empty() && words[0] == "reboot") return std::string();  // An agent needs no lock.
  const std::string_view word = words.size() == 1 ? words[0] : std::string_view();
  if (word == control::kHealthCommand) return health();
  if (word == control::kAgentStatusCommand) return status();
  if (is_network_command(words)) return answer_network_command(&node_.local(), words);
  if (word == "clock") return connection_.clock_status();
  return fail(Code::kBadRequest, "an agent runs on this machine; ask on one of the servers");
}

Result<std::string> AgentCommands::health() {
  if (!connection_.is_healthy() || !connection_.client().complete()) {
    const client::Connection now = connection_.client().connection();
    return fail(Code::kUnavailable,
                join({"this agent is not connected to a server",
                      now.is_up && !now.problem.empty() ? " that serves it: " + now.problem : ""}));
  }
  if (std::string why = missing_pod_range(connection_, state_.layout.node_name); !why.empty())
    return fail(Code::kUnavailable, std::move(why));
  TRY(node_.check_runtime());
  TRY(control::check_node_health(connection_.client().state(), state_.layout.node_name,
                                 control::read_boot_id(state_.platform.disk())));
  return std::string();
}

std::string AgentCommands::status() {
  client::Connection now = connection_.status();
  if (now.problem.empty()) now.problem = missing_pod_range(connection_, state_.layout.node_name);
  const control::AgentFacts facts{state_.layout.node_name,
                                  now.server,
                                  now.is_up,
                                  now.is_refused,
                                  now.problem,
                                  state_.config.data_dir,
                                  connection_.is_foreign(),
                                  now.refusal_reason == cluster::kIdentityCopied,
                                  now.has_unknown_ca};
  return control::agent_status(facts, connection_.client().state());
}

}  // namespace coracle::daemon
