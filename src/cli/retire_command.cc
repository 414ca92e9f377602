// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle node retire`: takes a device out of the cluster for good. Each step can be repeated, so
// the command is simply run again after an interruption.
#include "api/credential_records.h"
#include "api/pod/shared_images.h"
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/pause.h"
#include "cli/remote/command_call.h"
#include "cli/remote/terminal_text.h"
#include "cli/reset/reset_report.h"
#include "cli/retire/retirement.h"
#include "cli/volume/claim.h"
#include "cluster/join/bootstrap_token.h"

namespace coracle::cli {
namespace {

constexpr Duration kStepPoll = milliseconds(500);
constexpr Duration kElectionPatience = seconds(30);

struct ResetResult {
  bool is_done = false;
  std::string details;  // lines: what remains, or why it is not done
};

void report_step(std::string_view text) {
  print(join({text, "\n"}));
  static_cast<void>(std::fflush(stdout));
}

bool has_record(ApiSession& session, std::string_view type, const std::string& name) {
  return session
      .get(join({"/api/v1/namespaces/", api::kRecordNamespace, "/configmaps/",
                 api::record_name(type, name)}))
      .has_value();
}

// The cluster elects a leader after a server has left, and refuses writes meanwhile.
template <class Step>
auto with_retries(const Retirement& retirement, Step step) {
  port_linux::Machine& machine = retirement.api.machine();
  for (const Mono start = machine.clock().now();; pause(machine, kStepPoll)) {
    auto outcome = step();
    if (outcome || outcome.error().code == Code::kForbidden ||
        machine.clock().now() - start > kElectionPatience)
      return outcome;
  }
}

// A server first removes itself. The stream may end with its daemon, so that proves nothing.
Result<> request_reset(const Retirement& retirement, const std::string& id) {
  port_linux::Machine& machine = retirement.api.machine();
  CommandCall call(machine, retirement.api.session(),
                   {retirement.name, "reset", {"--retirement=" + id}});
  while (!call.is_over())
    machine.run();
  if (!call.has_started()) return call.exit_status().error();
  if (!call.exit_status() || *call.exit_status() == 0) return {};
  return fail(Code::kConflict, std::string(trim(take_terminal_text(call.errors, true))));
}

Result<> remove_member(Retirement& retirement) {
  VolumeApi& api = retirement.api;
  retirement.is_member = false;
  TRY(check_quorum(retirement));
  if (retirement.is_member)
    TRY(command_output(api.machine(), api.session(), {"", "member-remove", {retirement.name}}));
  return {};
}

ResetResult await_reset(const Retirement& retirement, const std::string& id) {
  port_linux::Machine& machine = retirement.api.machine();
  for (const Mono start = machine.clock().now(); !retirement.is_overdue(start);
       pause(machine, kStepPoll)) {
    Document event;
    if (!retirement.api.get(reset_event_path(id), event)) continue;
    std::string details(event.root["message"].string());
    return {event.root["reason"].string() == kResetDoneReason, take_terminal_text(details, true)};
  }
  return {false, "it has begun, but has not reported the end; a large disk may need more time"};
}

Result<> delete_node(const Retirement& retirement) {
  ApiSession& session = retirement.api.session();
  const Result<std::string> deleted =
      session.ask(session.new_request("DELETE", retirement.node_path()));
  return deleted || session.status() == 404 ? Result<>() : deleted.error();
}

void print_outcome(const std::string& name, bool was_server, const ResetResult& reset) {
  if (reset.is_done)
    print(
        join({name, " is retired and reset.", reset.details.empty() ? "" : " Not erased:", "\n"}));
  else
    print(join({name, " is retired, but it is not known to be reset:\n"}));
  for (const std::string_view line : split(reset.details, '\n')) {
    if (!line.empty()) print(join({"  ", line, "\n"}));
  }
  if (reset.is_done) return print("The CA need not be rotated.\n");
  print(was_server ? "Its disk may still hold the CA's keys, all Secrets, backups, and its claims. "
                   : "Its disk may still hold the Secrets of its Pods, and its claims. ");
  print("Its Pods may still run. Run `coracle reset` on the device.\n");
  print(was_server ? "If you cannot, or others may have read its disk, run `coracle certificate "
                     "rotate-ca` and `coracle secrets rotate`, and change the Secrets' values.\n"
                   : "If you cannot, change those Secrets. The CA need not be rotated.\n");
}

Result<> inspect(Retirement& retirement) {
  ApiSession& session = retirement.api.session();
  if (Result<> found = retirement.api.get(retirement.node_path(), retirement.node);
      !found && session.status() != 404)
    return found;
  TRY(check_quorum(retirement));
  if (!retirement.node.root && !retirement.is_member &&
      !has_record(session, "node", retirement.name))
    return fail(Code::kNotFound, join({"node \"", retirement.name, "\" not found"}));
  TRY(check_own_certificate(session, retirement.name));
  TRY(check_claims(retirement));
  return check_pods(retirement);
}

}  // namespace

Result<int> run_retire(const Arguments& arguments) {
  const Config& config = arguments.config;
  if (!config.node.empty())
    return fail(Code::kBadRequest, "flag --node is not supported by `coracle node retire NAME`");
  port_linux::Machine machine;
  const std::unique_ptr<ApiSession> session = TRY(ApiSession::open(machine, config));
  VolumeApi api(machine, *session);
  Retirement retirement{
      api, config, arguments.positional[1],
      TRY(cluster::parse_ttl(config.timeout.empty() ? "5m" : config.timeout).with("timeout"))};
  const std::string& name = retirement.name;
  TRY(inspect(retirement));
  const bool is_member = retirement.is_member;
  const bool was_server =
      is_member || api::TagAuthority::of(retirement.node.root).is_server ||
      (!retirement.node.root && has_record(*session, api::kAdminCertificatesRecord, name));
  if (retirement.node.root) {
    TRY(drain(retirement));
    report_step(name + (retirement.is_up ? " is drained" : " is not ready, and is cordoned"));
    TRY(check_claims(retirement));  // Draining takes time.
    TRY(check_quorum(retirement));
  }
  char random[8];
  machine.random().fill(random, sizeof random);
  const std::string id = hex({random, sizeof random});
  const Result<> requested = request_reset(retirement, id);
  if (!requested && requested.error().code == Code::kForbidden) return requested.error();
  if (is_member) {
    TRY(with_retries(retirement, [&] { return remove_member(retirement); }));
    report_step(name + " is no longer a member");
  }
  if (requested) report_step(name + " is resetting itself");
  const ResetResult reset =
      requested ? await_reset(retirement, id) : ResetResult{false, requested.error().message};
  print(TRY(with_retries(retirement, [&] {
    return command_output(machine, *session, {"", "node-revoke", {name, "--force=true"}});
  })));
  TRY(with_retries(retirement, [&] { return delete_node(retirement); }));
  print_outcome(name, was_server, reset);
  return 0;
}

}  // namespace coracle::cli
