// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle status`: Nodes and Pods as tables. A server supplies them as Table answers; an agent
// reports its own.
#include <algorithm>
#include <vector>

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/data_disk_report.h"
#include "cli/io/json_output.h"
#include "cli/io/printable.h"
#include "cli/io/status_device.h"
#include "cli/remote/api_session.h"
#include "cli/remote/paged_list.h"
#include "cli/status_json.h"
#include "cluster/agent_identity.h"
#include "cluster/recovery/cluster_reset.h"
#include "control/control.h"
#include "json/tree.h"

namespace coracle::cli {

namespace {

constexpr const char* kTable =
    "application/json;as=Table;v=v1;g=meta.k8s.io;drop=metadata.managedFields";

std::string cell_text(json::Node cell) {
  if (cell.is_string()) return printable(cell.string());
  if (cell.is_null()) return {};
  return printable(json::write(cell));
}

using Lines = std::vector<std::vector<std::string>>;

Lines table_lines(json::Node table, bool with_namespace) {
  Lines lines;
  std::vector<std::string> head;
  std::vector<bool> is_shown;
  if (with_namespace) head.emplace_back("NAMESPACE");
  for (const json::Node column : table["columnDefinitions"]) {
    is_shown.push_back(column["priority"].integer() == 0 || column["name"].string() == "Node");
    if (!is_shown.back()) continue;
    std::string name(column["name"].string());
    std::transform(name.begin(), name.end(), name.begin(),
                   [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
    head.push_back(std::move(name));
  }
  lines.push_back(std::move(head));
  for (const json::Node row : table["rows"]) {
    std::vector<std::string> line;
    if (with_namespace) line.emplace_back(row["object"]["metadata"]["namespace"].string());
    size_t column = 0;
    for (const json::Node cell : row["cells"]) {
      if (column < is_shown.size() && is_shown[column++]) line.push_back(cell_text(cell));
    }
    lines.push_back(std::move(line));
  }
  return lines;
}

void print_lines(const Lines& lines) {
  std::vector<size_t> widths;
  for (const auto& line : lines) {
    widths.resize(std::max(widths.size(), line.size()));
    for (size_t i = 0; i < line.size(); ++i)
      widths[i] = std::max(widths[i], line[i].size());
  }
  for (const auto& line : lines) {
    std::string out;
    for (size_t i = 0; i < line.size(); ++i) {
      out += line[i];
      if (i + 1 < line.size()) out.append(widths[i] + 3 - line[i].size(), ' ');
    }
    print(out + "\n");
  }
}

Result<> show(ApiSession& session, const std::string& path, bool with_namespace) {
  Lines lines;
  for (PagedList list(session, {path, with_namespace ? "" : "includeObject=None", kTable});
       TRY(list.next());) {
    const Lines page = table_lines(list.page(), with_namespace);
    lines.insert(lines.end(), page.begin() + (lines.empty() ? 0 : 1), page.end());
  }
  print_lines(lines.size() > 1 ? lines : Lines{{"(none)"}});
  return {};
}

void print_node_details(json::Node node) {
  for (const json::Node address : node["virtualAddresses"])
    print(join({cell_text(node["name"]), " holds the virtual address ", cell_text(address), "\n"}));
  for (const json::Node problem : node["problems"])
    print(join({problem.string(), "\n"}));
}

// Empty if there is none, or no server runs here.
std::string configured_api_vip(port_linux::Machine& machine, const Config& config) {
  const Result<std::string> text =
      control::ask_daemon(machine, control::control_path(config.run_dir), {"api-vip"});
  if (!text || text->empty()) return {};
  const Result<port::Endpoint> url = cluster::parse_server(*text);
  return url ? url->host : std::string();
}

bool has_holder(json::Node nodes, std::string_view wanted) {
  for (const json::Node node : nodes) {
    for (const json::Node address : node["virtualAddresses"]) {
      if (address.string() == wanted) return true;
    }
  }
  return false;
}

Result<> show_node_details(ApiSession& session, std::string_view api_vip) {
  json::Tree tree;
  const json::Node nodes = tree.detached_array();
  TRY(add_node_summaries(session, nodes));
  for (const json::Node node : nodes)
    print_node_details(node);
  if (!api_vip.empty() && !has_holder(nodes, api_vip))
    print(join({"no Ready node holds the api-vip ", api_vip,
                "; if it does not answer, check that it is in the servers' network\n"}));
  return {};
}

bool lacks_quorum(port_linux::Machine& machine, const Config& config) {
  const Result<std::string> text = ask_for_json(machine, config, {"standing"});
  json::Tree tree;
  return text && tree.parse(*text) && !tree.root()["quorum"].boolean() &&
         !tree.root()["removed"].boolean();
}

std::string without_quorum(port::Disk& disk, const Config& config) {
  std::string text =
      "Start the other servers. If they are permanently lost, stop this server and start it "
      "with\n`coracle server --cluster-reset`: it becomes a one-member cluster and keeps its "
      "data.\n";
  const std::string seen = config.data_dir + cluster::kResetSeenFile;
  if (disk.stat(seen)) text += join({"That flag was used before: remove ", seen, " first.\n"});
  return text;
}

Result<> show_objects(port_linux::Machine& machine, const Config& config) {
  const auto session = TRY(ApiSession::open(machine, config));
  TRY(session->get("/api/v1/nodes", "limit=1"));  // no heading above nothing
  print("Nodes\n");
  TRY(show(*session, "/api/v1/nodes", false));
  TRY(show_node_details(*session, configured_api_vip(machine, config)));
  print("\nPods\n");
  return show(*session, "/api/v1/pods", true);
}

Result<int> show_agent(port_linux::Machine& machine, const Config& config) {
  json::Tree tree;
  const json::Node report = tree.make_object();
  TRY(add_local_agent(machine, config, report));
  const json::Node agent = report["agent"];
  const json::Node node = report["nodes"].first();
  const bool is_current = agent["problem"].is_null();
  print(join({"agent: ", agent["name"].string(), "\nserver: ",
              agent["connected"].boolean() ? agent["server"].string() : "none", "\n"}));
  if (is_current) print(join({"node: ", node["ready"].boolean() ? "Ready" : "NotReady", "\n"}));
  print_node_details(node);
  print(is_current ? "\nPods\n" : "\nPods, as a server last reported them\n");
  Lines lines = {{"NAMESPACE", "NAME", "READY", "STATUS", "RESTARTS"}};
  for (const json::Node pod : report["pods"]) {
    const std::string_view state =
        pod["terminating"].boolean() ? "Terminating" : pod["reason"].string(pod["phase"].string());
    lines.push_back({cell_text(pod["namespace"]), cell_text(pod["name"]),
                     join({cell_text(pod["readyContainers"]), "/", cell_text(pod["containers"])}),
                     printable(state), cell_text(pod["restarts"])});
  }
  print_lines(lines.size() > 1 ? lines : Lines{{"(none)"}});
  TRY(check_local_agent(report));
  return 0;
}

Result<int> show_without_daemon(port_linux::Machine& machine, const Config& config) {
  const AbsentDaemon absent = find_why_absent(machine, config);
  TRY(absent.explain(config, show_objects(machine, config)));
  return 0;
}

}  // namespace

Result<int> run_status(const Arguments& arguments) {
  TRY(report_data_disk(arguments.config));
  port_linux::Machine machine;
  const Config& config = arguments.config;
  const std::string control = control::control_path(config.run_dir);
  if (wants_json(config)) return print_status_json(machine, config);
  if (const auto clock = control::ask_daemon(machine, control, {"clock"})) print(*clock);
  const Result<std::string> standing = control::ask_daemon(machine, control, {"standing"});
  if (!standing && standing.error().code == Code::kNotFound)
    return show_without_daemon(machine, config);
  const bool is_agent = !standing && runs_agent(machine, config);
  if (const Result<> writable = check_store_is_writable(machine.disk(), config); !writable) {
    if (is_agent) static_cast<void>(show_agent(machine, config));
    if (standing) static_cast<void>(show_objects(machine, config));  // the only server still reads
    return writable.error();
  }
  if (is_agent && !has_admin_kubeconfig(machine.disk(), config)) return show_agent(machine, config);
  if (const std::string warning = daemon_warning(machine, config); !warning.empty())
    print(join({"warning: ", warning, "\n\n"}));
  if (standing) {
    const Result<std::string> backup = control::ask_daemon(machine, control, {"backup"});
    const Result<std::string> settings = control::ask_daemon(machine, control, {"settings"});
    print(join({*standing, backup ? *backup : "", settings ? *settings : "", "\n"}));
    if (const auto members = control::ask_daemon(machine, control, {"member", "list"}))
      print(*members + "\n");
  }
  if (!lacks_quorum(machine, config)) {
    const Result<> shown = show_objects(machine, config);
    if (shown) return 0;
    if (!lacks_quorum(machine, config)) return shown.error();  // It may have noticed only now.
  }
  print(without_quorum(machine.disk(), config));
  return fail(Code::kUnavailable, "this server has no quorum");
}

}  // namespace coracle::cli
