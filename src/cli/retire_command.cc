// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle node retire`: takes a device out of the cluster for good. Each step can be repeated, so
// the command is simply run again after an interruption.
#include "api/credential_records.h"
#include "api/pod/shared_images.h"
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/pause.h"
#include "cli/remote/command_call.h"
#include "cli/remote/terminal_text.h"
#include "cli/reset/reset_report.h"
#include "cli/retire/retirement.h"
#include "cluster/tokens/bootstrap_token.h"
#include "storage/cli/claim.h"

namespace coracle::cli {
namespace {

constexpr Duration kStepPoll = milliseconds(500);
constexpr Duration kElectionPatience = seconds(30);

// Of the Node: the ID of the last reset that was asked for, which a repeated command looks up.
constexpr std::string_view kRetirementAnnotation = "coracle.io/retirement";

struct ResetResult {
  enum State : uint8_t { kNotBegun, kIncomplete, kWithoutDiscard, kDone };
  State state = kNotBegun;
  std::string details;  // lines: what remains, or why it is not done
};

void report_step(std::string_view text) {
  print(join({text, "\n"}));
  static_cast<void>(std::fflush(stdout));
}

// Empty if there is none.
Result<std::string> record_text(ApiSession& session,
                                std::string_view type,
                                const std::string& name) {
  Result<std::string> text = session.get(join({"/api/v1/namespaces/", api::kRecordNamespace,
                                               "/configmaps/", api::record_name(type, name)}));
  if (!text && session.status() != 404) return text;
  json::Tree tree;
  return text && tree.parse(*text) ? std::string(tree.root()["data"][api::kRecordKey].string())
                                   : "";
}

Result<api::NodeRecord> node_record(const Retirement& retirement) {
  const std::string text = TRY(record_text(retirement.api.session(), "node", retirement.name));
  json::Tree tree;
  return text.empty() ? api::NodeRecord() : api::read_node_record(TRY(tree.parse(text)));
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
  CommandRequest request{retirement.name, "reset", {"--retirement=" + id}};
  if (retirement.config.force) request.arguments.emplace_back("--force=true");
  CommandCall call(machine, retirement.api.session(), request);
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

std::optional<ResetResult> reported_reset(const Retirement& retirement, std::string_view id) {
  Document event;
  if (id.empty() || !retirement.api.get(reset_event_path(http::percent_encode(id)), event))
    return std::nullopt;
  const std::string_view reason = event.root["reason"].string();
  std::string details(event.root["message"].string());
  return ResetResult{reason == kResetDoneReason        ? ResetResult::kDone
                     : reason == kResetUnclearedReason ? ResetResult::kWithoutDiscard
                                                       : ResetResult::kIncomplete,
                     take_terminal_text(details, true)};
}

ResetResult await_reset(const Retirement& retirement, const std::string& id) {
  port_linux::Machine& machine = retirement.api.machine();
  for (const Mono start = machine.clock().now(); !retirement.is_overdue(start);
       pause(machine, kStepPoll)) {
    if (std::optional<ResetResult> result = reported_reset(retirement, id)) return *result;
  }
  return {ResetResult::kIncomplete,
          "it has not reported the end of its reset; a large disk may need more time"};
}

Result<> record_reset_id(const Retirement& retirement, std::string_view id) {
  json::Tree patch;
  patch.make_object().object("metadata").object("annotations").set(kRetirementAnnotation, id);
  return retirement.api.patch(retirement.node_path(), patch.root());
}

Result<> delete_node(const Retirement& retirement) {
  ApiSession& session = retirement.api.session();
  const Result<std::string> deleted =
      session.ask(session.new_request("DELETE", retirement.node_path()));
  return deleted || session.status() == 404 ? Result<>() : deleted.error();
}

void print_outcome(const std::string& name, bool was_server, const ResetResult& reset) {
  const bool is_reset = reset.state >= ResetResult::kWithoutDiscard;
  print(name + (!is_reset               ? " is retired, but it is not known to be reset:\n"
                : reset.details.empty() ? " is retired and reset.\n"
                                        : " is retired and reset. Not erased:\n"));
  for (const std::string_view line : split(reset.details, '\n')) {
    if (!line.empty()) print(join({"  ", line, "\n"}));
  }
  if (reset.state == ResetResult::kDone) return print("The CA need not be rotated.\n");
  print(was_server ? "Its disk may still hold the CA's keys and all Secrets. "
                   : "Its disk may still hold the Secrets of its Pods. ");
  print(
      reset.state == ResetResult::kNotBegun
          ? "It keeps its claims, and its Pods may still run. Run `coracle reset` on the device.\n"
      : is_reset ? "Overwrite or destroy that disk.\n"
                 : "On the device, run `coracle reset` and erase what is named above.\n");
  print(was_server ? "If you cannot, change the Secrets' values, and run `coracle certificate "
                     "rotate-ca` unless you have done so since it left.\n"
                   : "If you cannot, change those Secrets. The CA need not be rotated.\n");
}

// Its advice about the CA is for those who do not know whether the device is reset.
void print_revocation(std::string_view text) {
  for (const std::string_view line : split(text, '\n')) {
    if (!line.empty() && line.find("rotate-ca") == std::string_view::npos)
      print(join({line, "\n"}));
  }
}

// False: it has already left.
Result<bool> inspect(Retirement& retirement) {
  ApiSession& session = retirement.api.session();
  if (Result<> found = retirement.api.get(retirement.node_path(), retirement.node);
      !found && session.status() != 404)
    return found.error();
  TRY(check_quorum(retirement));
  const api::NodeRecord record = TRY(node_record(retirement));
  if (!retirement.node.root && !retirement.is_member && record.name.empty() &&
      TRY(record_text(session, api::kAdminCertificatesRecord, retirement.name)).empty())
    return fail(Code::kNotFound, join({"node \"", retirement.name, "\" not found"}));
  if (record.is_revoked() && !retirement.is_member) retirement.is_up = false;
  if (!retirement.node.root && !retirement.is_member && record.is_revoked()) return false;
  TRY(check_own_certificate(session, retirement.name));
  TRY(check_claims(retirement));
  TRY(check_pods(retirement));
  return true;
}

Result<ResetResult> remove_and_reset(Retirement& retirement) {
  char random[8];
  retirement.api.machine().random().fill(random, sizeof random);
  const std::string id = hex({random, sizeof random});
  const bool is_member = retirement.is_member;
  const Result<> requested = request_reset(retirement, id);
  if (!requested && requested.error().code == Code::kForbidden) return requested.error();
  if (requested && retirement.node.root)
    TRY(with_retries(retirement, [&] { return record_reset_id(retirement, id); }));
  if (is_member) {
    TRY(with_retries(retirement, [&] { return remove_member(retirement); }));
    report_step(retirement.name + " is no longer a member");
  }
  if (!requested) {
    const json::Node earlier =
        retirement.node.root["metadata"]["annotations"][kRetirementAnnotation];
    return reported_reset(retirement, earlier.string())
        .value_or(ResetResult{ResetResult::kNotBegun, requested.error().message});
  }
  report_step(retirement.name + " is resetting itself");
  return await_reset(retirement, id);
}

}  // namespace

Result<int> run_retire(const Arguments& arguments) {
  const Config& config = arguments.config;
  if (!config.node.empty())
    return fail(Code::kBadRequest, "flag --node is not supported by `coracle node retire NAME`");
  port_linux::Machine machine;
  const std::unique_ptr<ApiSession> session = TRY(ApiSession::open(machine, config));
  VolumeApi api(machine, *session);
  const std::optional<Duration> timeout =
      TRY(cluster::parse_ttl(config.timeout.empty() ? "5m" : config.timeout).with("timeout"));
  Retirement retirement{api, config, arguments.positional[1], timeout};
  const std::string& name = retirement.name;
  if (!TRY(inspect(retirement))) {
    print(name + " has already left the cluster, and its credentials are revoked.\n");
    return 0;
  }
  const bool is_known = retirement.node.root || retirement.is_member;
  const bool was_server =
      retirement.is_member || api::TagAuthority::of(retirement.node.root).is_server ||
      (!is_known && !TRY(record_text(*session, api::kAdminCertificatesRecord, name)).empty());
  if (retirement.node.root) {
    TRY(drain(retirement));
    report_step(name + (retirement.is_up ? " is drained" : " does not answer, and is cordoned"));
  }
  const std::string given_up = TRY(check_claims(retirement));  // Draining takes time.
  TRY(check_quorum(retirement));
  const ResetResult reset = TRY(remove_and_reset(retirement));
  print_revocation(TRY(with_retries(retirement, [&] {
    return command_output(machine, *session, {"", "node-revoke", {name, "--force=true"}});
  })));
  TRY(with_retries(retirement, [&] { return delete_node(retirement); }));
  if (!given_up.empty()) {
    print(join({"These claims have lost their data:", given_up,
                "\nTheir Pods stay Pending until you delete each claim, or fill it on another node "
                "with `coracle backup restore CLAIM --to NODE --force`.\n"}));
  }
  print_outcome(name, was_server, reset);
  return reset.state == ResetResult::kIncomplete ? 1 : 0;
}

}  // namespace coracle::cli
