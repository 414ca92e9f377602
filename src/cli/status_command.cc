// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle status`: node and Pods as tables, made from the server's own Table answers.
#include <algorithm>
#include <vector>

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/json_output.h"
#include "cli/status_json.h"
#include "cluster/api_session.h"
#include "cluster/recovery/cluster_reset.h"
#include "control/control.h"
#include "json/tree.h"
#include "store/backup/fence.h"

namespace coracle::cli {

namespace {

constexpr const char* kTable = "application/json;as=Table;v=v1;g=meta.k8s.io";

std::string cell_text(json::Node cell) {
  if (cell.is_string()) return std::string(cell.string());
  if (cell.is_null()) return {};
  return json::write(cell);
}

using Lines = std::vector<std::vector<std::string>>;

Lines table_lines(json::Node table, bool with_namespace) {
  Lines lines;
  std::vector<std::string> head;
  if (with_namespace) head.emplace_back("NAMESPACE");
  for (const json::Node column : table["columnDefinitions"]) {
    if (column["priority"].integer() > 0) continue;
    std::string name(column["name"].string());
    std::transform(name.begin(), name.end(), name.begin(),
                   [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
    head.push_back(std::move(name));
  }
  lines.push_back(std::move(head));
  for (const json::Node row : table["rows"]) {
    std::vector<std::string> line;
    if (with_namespace) line.emplace_back(row["object"]["metadata"]["namespace"].string());
    for (const json::Node cell : row["cells"]) {
      if (line.size() < lines[0].size()) line.push_back(cell_text(cell));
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

Result<> show(cluster::ApiSession& session, const std::string& path, bool with_namespace) {
  const std::string text = TRY(session.get(path, {}, kTable));
  json::Tree tree;
  const json::Node table = TRY(tree.parse(text));
  if (table["rows"].size() == 0)
    print("(none)\n");
  else
    print_lines(table_lines(table, with_namespace));
  return {};
}

constexpr std::string_view kNoQuorum = "\nquorum: no";

std::string without_quorum(port::Disk& disk, const Config& config) {
  std::string text =
      "Start the other servers. If they are permanently lost, stop this server and start it "
      "with\n`coracle server --cluster-reset`: it becomes a one-member cluster and keeps its "
      "data.\n";
  const std::string seen = config.data_dir + cluster::kResetSeenFile;
  if (disk.stat(seen)) text += join({"That flag was used before: remove ", seen, " first.\n"});
  return text;
}

Result<> show_objects(cluster::ApiSession& session) {
  print("Nodes\n");
  TRY(show(session, "/api/v1/nodes", false));
  print("\nPods\n");
  return show(session, "/api/v1/pods", true);
}

}  // namespace

Result<int> run_status(const Arguments& arguments) {
  port_linux::Machine machine;
  const Config& config = arguments.config;
  const std::string control = control::control_path(config.run_dir);
  const auto lacks_quorum = [](const Result<std::string>& standing) {
    return standing && standing->find(kNoQuorum) != std::string::npos;
  };
  TRY(store::check_not_fenced(config.data_dir + "/store", machine.disk()));
  if (wants_json(config)) return print_status_json(machine, config);
  if (const auto clock = control::ask_daemon(machine, control, {"clock"})) print(*clock);
  Result<std::string> standing = control::ask_daemon(machine, control, {"standing"});
  if (standing) {
    const Result<std::string> backup = control::ask_daemon(machine, control, {"backup"});
    print(join({*standing, backup ? *backup : "", "\n"}));
    if (const auto members = control::ask_daemon(machine, control, {"member", "list"}))
      print(*members + "\n");
  }
  if (!lacks_quorum(standing)) {
    auto opened = cluster::ApiSession::open(machine, config.kubeconfig);
    // An agent has no kubeconfig, but knows where to ask.
    if (!opened && !standing && standing.error().code != Code::kNotFound) return standing.error();
    const auto session = TRY(std::move(opened));
    const Result<> shown = show_objects(*session);
    if (shown) return 0;
    standing = control::ask_daemon(machine, control, {"standing"});  // it may have noticed only now
    if (!lacks_quorum(standing)) return shown.error();
  }
  print(without_quorum(machine.disk(), config));
  return fail(Code::kUnavailable, "this server has no quorum");
}

}  // namespace coracle::cli
