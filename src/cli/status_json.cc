// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/status_json.h"

#include <string>
#include <string_view>

#include "api/kinds/pod/pod_columns.h"
#include "base/bytes.h"
#include "cli/io/json_output.h"
#include "cli/io/status_device.h"
#include "cli/remote/api_session.h"
#include "cli/remote/paged_list.h"
#include "control/agent_status.h"
#include "control/control.h"
#include "json/tree.h"
#include "network/api/vip_annotations.h"

namespace coracle::cli {

namespace {

void set_string_or_null(json::Node object, std::string_view name, json::Node value) {
  object.set_null(name);
  if (!value.string().empty()) object.set(name, value);
}

bool is_ready(json::Node object) {
  for (const json::Node condition : object["status"]["conditions"]) {
    if (condition["type"].string() == "Ready") return condition["status"].string() == "True";
  }
  return false;
}

void summarize_node(json::Node node, json::Node out) {
  constexpr std::string_view kRoleLabel = "node-role.kubernetes.io/";
  out.set("name", node["metadata"]["name"]);
  out.set("ready", is_ready(node));
  out.set("unschedulable", node["spec"]["unschedulable"].boolean());
  const json::Node roles = out.array("roles");
  for (const json::Node label : node["metadata"]["labels"]) {
    if (label.key().starts_with(kRoleLabel)) roles.append(label.key().substr(kRoleLabel.size()));
  }
  set_string_or_null(out, "version", node["status"]["nodeInfo"]["kubeletVersion"]);
  set_string_or_null(out, "created", node["metadata"]["creationTimestamp"]);
  const json::Node addresses = out.array("virtualAddresses");
  for (const std::string_view key : {api::kApiVipAnnotation, api::kPoolAddressesAnnotation}) {
    // A node that has failed cannot remove its annotations.
    for (const std::string_view address :
         split(node["metadata"]["annotations"][key].string(), ',')) {
      if (!address.empty() && is_ready(node)) addresses.append(address);
    }
  }
  const json::Node problems = out.array("problems");
  const std::string lines = node_problems(node);
  for (const std::string_view line : split(lines, '\n')) {
    if (!line.empty()) problems.append(line);
  }
}

void summarize_pod(json::Node pod, json::Node out) {
  const json::Node status = pod["status"];
  json::Node reason = status["reason"];
  const api::ContainerCounts counts = api::count_containers(pod);
  for (const std::string_view list : {"initContainerStatuses", "containerStatuses"}) {
    for (const json::Node container : status[list]) {
      if (!reason) reason = container["state"]["waiting"]["reason"];
    }
  }
  out.set("namespace", pod["metadata"]["namespace"]);
  out.set("name", pod["metadata"]["name"]);
  set_string_or_null(out, "phase", status["phase"]);
  set_string_or_null(out, "reason", reason);
  out.set("ready", is_ready(pod));
  out.set("terminating", pod["metadata"]["deletionTimestamp"].is_string());
  out.set("containers", counts.total);
  out.set("readyContainers", counts.ready);
  out.set("restarts", counts.restarts);
  set_string_or_null(out, "node", pod["spec"]["nodeName"]);
  set_string_or_null(out, "created", pod["metadata"]["creationTimestamp"]);
}

using Summarize = void (*)(json::Node object, json::Node out);

Result<> append_summaries(ApiSession& session,
                          const std::string& path,
                          Summarize summarize,
                          json::Node out) {
  for (PagedList list(session, {path}); TRY(list.next());) {
    for (const json::Node object : list.items())
      summarize(object, out.append_object());
  }
  return {};
}

Result<> add_objects(port_linux::Machine& machine, const Config& config, json::Node report) {
  const auto session = TRY(ApiSession::open(machine, config));
  json::Tree tree;
  const json::Node lists = tree.make_object();
  TRY(append_summaries(*session, "/api/v1/nodes", summarize_node, lists.array("nodes")));
  TRY(append_summaries(*session, "/api/v1/pods", summarize_pod, lists.array("pods")));
  for (const json::Node list : lists)
    report.set(list.key(), list);
  return {};
}

void add_clock(port_linux::Machine& machine, const Config& config, json::Node report) {
  constexpr std::pair<std::string_view, std::string_view> kLines[] = {
      {"cluster time: ", "clusterTime"}, {"clock problem: ", "clockProblem"}};
  const Result<std::string> text =
      control::ask_daemon(machine, control::control_path(config.run_dir), {"clock"});
  for (const auto& [prefix, name] : kLines) {
    report.set_null(name);
    if (!text) continue;
    for (const std::string_view line : split(*text, '\n')) {
      if (line.starts_with(prefix)) report.set(name, line.substr(prefix.size()));
    }
  }
}

Result<> add_local_server(port_linux::Machine& machine, const Config& config, json::Node report) {
  const std::string server = TRY(ask_for_json(machine, config, {"standing"}));
  const std::string backup = TRY(ask_for_json(machine, config, {"backup"}));
  const std::string members = TRY(ask_for_json(machine, config, {"member", "list"}));
  json::Tree tree;
  report.set("server", TRY(tree.parse(server)));
  report.set("scheduledBackup", TRY(tree.parse(backup)));
  report.set("members", TRY(tree.parse(members))["items"]);
  return {};
}

}  // namespace

Result<> add_node_summaries(ApiSession& session, json::Node array) {
  return append_summaries(session, "/api/v1/nodes", summarize_node, array);
}

bool runs_agent(port_linux::Machine& machine, const Config& config) {
  return control::ask_daemon(machine, control::control_path(config.run_dir),
                             {std::string(control::kAgentStatusCommand)})
      .has_value();
}

Result<> add_local_agent(port_linux::Machine& machine, const Config& config, json::Node report) {
  const std::string text = TRY(control::ask_daemon(machine, control::control_path(config.run_dir),
                                                   {std::string(control::kAgentStatusCommand)}));
  json::Tree tree;
  const json::Node answer = TRY(tree.parse(text));
  report.set("agent", answer["agent"]);
  const json::Node nodes = report.array("nodes");
  if (answer["node"]) summarize_node(answer["node"], nodes.append_object());
  const json::Node pods = report.array("pods");
  for (const json::Node pod : answer["pods"])
    summarize_pod(pod, pods.append_object());
  return {};
}

Result<> check_local_agent(json::Node report) {
  const std::string_view problem = report["agent"]["problem"].string();
  const std::string_view remedy = report["agent"]["remedy"].string();
  if (problem.empty()) return {};
  return fail(Code::kUnavailable, join({problem, remedy.empty() ? "" : "; ", remedy}));
}

Result<int> print_status_json(port_linux::Machine& machine, const Config& config) {
  json::Tree tree;
  const json::Node report = tree.make_object();
  for (const std::string_view name :
       {"daemon", "agent", "server", "scheduledBackup", "members", "nodes", "pods"})
    report.set_null(name);
  const json::Node daemon = report.object("daemon");
  daemon.set("state", "running");
  daemon.set_null("problem");
  if (const std::string warning = daemon_warning(machine, config); !warning.empty())
    daemon.set("problem", std::string_view(warning));
  add_clock(machine, config, report);
  const Result<> local = add_local_server(machine, config, report);
  const bool is_agent = !local && runs_agent(machine, config);
  if (const Result<> writable = check_store_is_writable(machine.disk(), config);
      !writable && (local || is_agent)) {
    if (is_agent) static_cast<void>(add_local_agent(machine, config, report));
    if (local) static_cast<void>(add_objects(machine, config, report));
    print_json(report);
    return writable.error();
  }
  // As for the text form, a kubeconfig is enough where no server runs.
  if (is_agent && !has_admin_kubeconfig(machine.disk(), config)) {
    TRY(add_local_agent(machine, config, report));
    print_json(report);
    TRY(check_local_agent(report));
    return 0;
  }
  if (!local && local.error().code == Code::kNotFound) {
    const AbsentDaemon absent = find_why_absent(machine, config);
    daemon.set("state", std::string_view(absent.state));
    daemon.set("problem", std::string_view(absent.cause));
    const Result<> listed = add_objects(machine, config, report);
    print_json(report);
    TRY(absent.explain(config, listed));
    return 0;
  }
  if (!local && !is_agent) return local.error();
  const auto lacks_quorum = [&] { return !report["server"]["quorum"].boolean(true); };
  if (!lacks_quorum()) {
    const Result<> listed = add_objects(machine, config, report);
    // The server may have lost its quorum meanwhile.
    if (!listed && (!add_local_server(machine, config, report) || !lacks_quorum()))
      return listed.error();
  }
  print_json(report);
  if (lacks_quorum()) return fail(Code::kUnavailable, "this server has no quorum");
  return 0;
}

}  // namespace coracle::cli
