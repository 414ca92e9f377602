// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/support/device_collection.h"

#include <list>

#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "cli/remote/command_call.h"
#include "cli/remote/terminal_text.h"

namespace coracle::cli {

namespace {

constexpr size_t kDevicesAtOnce = 8;
constexpr size_t kCollectedBytesMax = 8 * 1024 * 1024;  // of one command
constexpr int kCollectRetriesMax = 2;
constexpr Duration kCollectWithin = seconds(90);
// Each node tests its path to every other one.
constexpr size_t kNetworkCheckedNodesMax = 20;

struct BundleCommand {
  std::string_view file;
  std::string_view command;
  std::string_view argument = {};
  bool may_fail = false;
};

constexpr BundleCommand kClusterCommands[] = {
    {"members.json", "member-list", "--output=json"},
    {"status.txt", "status"},
    {"certificates.txt", "certificate-status", {}, true},
};
constexpr BundleCommand kDeviceCommands[] = {
    {"daemon.log", "logs"},
    {"daemon.previous.log", "logs", "--previous=true", true},
    {"health.txt", "health"},
    {"diagnostics.txt", "diagnostics"},
    {"images.txt", "image-ls", {}, true},
    {"check.txt", "check"},
    {"network-check.txt", "network-check"},  // must be the last
};

// Runs commands on one device, one after the other.
class DeviceCollector {
 public:
  struct Context {
    port_linux::Machine& machine;
    ApiSession& session;
    Bundle& bundle;
    std::set<std::string>& servers;  // It adds those of a member list.
  };

  DeviceCollector(const Context& context, std::string node, std::span<const BundleCommand> commands)
      : context_(context),
        node_(std::move(node)),
        commands_(commands) {}

  // False: it is done.
  bool advance() {
    const Mono now = context_.machine.clock().now();
    if (call_ != nullptr) {
      if (!call_->is_over() && now < deadline_ &&
          call_->output.size() + call_->errors.size() < kCollectedBytesMax)
        return true;
      // The server in between may have failed, and another one have taken its address.
      const bool was_cut = !call_->exit_status() && call_->status() < 200;
      if (!was_cut || ++retries_ > kCollectRetriesMax) {
        if (!record(commands_.front())) return false;
        commands_ = commands_.subspan(1);
      }
    }
    if (commands_.empty()) return false;
    CommandRequest request{node_, std::string(commands_.front().command)};
    if (!commands_.front().argument.empty())
      request.arguments.emplace_back(commands_.front().argument);
    call_ = std::make_unique<CommandCall>(context_.machine, context_.session, request);
    deadline_ = now + kCollectWithin;
    return true;
  }

 private:
  bool record(const BundleCommand& command);  // false: no other command would get through
  void read_members();
  void report_findings(const std::string& subject, bool has_failed);

  const Context& context_;
  const std::string node_;  // empty: any server
  std::span<const BundleCommand> commands_;
  std::unique_ptr<CommandCall> call_;
  Mono deadline_;
  int retries_ = 0;
};

bool DeviceCollector::record(const BundleCommand& command) {
  Bundle& bundle = context_.bundle;
  const std::string file = join({node_.empty() ? "cluster" : "nodes/", node_, "/", command.file});
  const Result<int> status =
      call_->is_over() ? call_->exit_status() : fail(Code::kTimeout, "the command did not finish");
  const bool has_failed = status && *status != 0 && !command.may_fail;
  if (!status) {
    if (call_->status() >= 500 && !node_.empty())
      bundle.report(Bundle::kUnreachable, node_, status.error().message);
    else
      bundle.report(Bundle::kNotCollected, file, status.error().message);
    if (!call_->has_started()) return call_->status() == 403 || call_->status() == 429;
  }
  if (command.command == "member-list") read_members();
  report_findings(file, has_failed);
  std::string text = bundle.redactor().scrub(call_->output + call_->errors);
  bundle.add_file(file, take_terminal_text(text));
  return true;
}

void DeviceCollector::read_members() {
  json::Tree tree;
  if (!tree.parse(call_->output)) return;
  for (const json::Node member : tree.root()["items"]) {
    const std::string_view name = member["name"].string();
    context_.servers.emplace(name);
    if (!member["reachable"].boolean())
      context_.bundle.report(Bundle::kProblems, join({"server ", name}),
                             "it does not answer the other servers");
  }
}

void DeviceCollector::report_findings(const std::string& subject, bool has_failed) {
  std::string findings = has_failed ? call_->errors : "";
  for (const std::string_view line : split(call_->output, '\n')) {
    const bool is_finding = has_failed ? line.find("MISSING") != std::string_view::npos ||
                                             line.find("FAILED") != std::string_view::npos
                                       : line.starts_with("E daemon: crashed");
    if (!is_finding) continue;
    for (const std::string_view word : split(line, ' ')) {
      if (!word.empty()) findings += join({word, " "});
    }
  }
  if (has_failed || !findings.empty()) context_.bundle.report(Bundle::kProblems, subject, findings);
}

}  // namespace

void collect_from_devices(port_linux::Machine& machine,
                          ApiSession& session,
                          std::set<std::string> nodes,
                          const std::string& only_node,
                          Bundle& bundle) {
  std::set<std::string> devices = nodes;
  const DeviceCollector::Context context{machine, session, bundle, devices};
  for (DeviceCollector cluster(context, {}, kClusterCommands); cluster.advance();)
    machine.run();
  if (!only_node.empty()) devices = {only_node};
  if (devices.size() > kNetworkCheckedNodesMax) {
    bundle.report(Bundle::kNotCollected, "network checks", "the cluster is large; use --node");
    nodes.clear();
  }
  std::list<DeviceCollector> running;
  size_t begun = 0;
  for (auto next = devices.begin(); next != devices.end() || !running.empty();) {
    for (; next != devices.end() && running.size() < kDevicesAtOnce; ++next) {
      print_error(join({"collecting from ", printable(*next), " (", std::to_string(++begun), " of ",
                        std::to_string(devices.size()), ")\n"}));
      const size_t count = std::size(kDeviceCommands) - (nodes.contains(*next) ? 0 : 1);
      running.emplace_back(context, *next, std::span(kDeviceCommands, count));
    }
    if (running.remove_if([](DeviceCollector& each) { return !each.advance(); }) == 0)
      machine.run();
  }
}

}  // namespace coracle::cli
