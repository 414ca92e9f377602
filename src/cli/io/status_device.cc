// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/io/status_device.h"

#include "base/bytes.h"
#include "base/error_reason.h"
#include "cli/io/command_io.h"
#include "cli/io/printable.h"
#include "cluster/foreign/kubelet_credentials.h"
#include "cluster/startup/daemon_status.h"
#include "cluster/startup/node_name.h"
#include "control/control.h"
#include "control/health.h"
#include "port/linux/service/pid_file_owner.h"
#include "port/linux/service/supervisor.h"
#include "store/backup/fence.h"

namespace coracle::cli {
namespace {

std::string saved_warning(port::Disk& disk, const Config& config) {
  const auto status = cluster::read_daemon_status(disk, config.run_dir);
  return status && !status->has_failed ? status->message : std::string();
}

}  // namespace

Result<> AbsentDaemon::explain(const Config& config, const Result<>& asked) const {
  const std::string message =
      join({"the daemon on this device ", state == "failed" ? "has " : "is ", state, ": ", cause});
  if (asked && is_explained()) print_error(join({"warning: ", message, "\n"}));
  if (asked || (!is_explained() && config.kubeconfig != config.write_kubeconfig)) return asked;
  return fail(Code::kUnavailable, message);
}

bool has_admin_kubeconfig(port::Disk& disk, const Config& config) {
  return disk.stat(config.kubeconfig) && !cluster::has_kubelet_credentials(disk, config.data_dir);
}

Result<> refuse_on_agent(port::Disk& disk, const Config& config) {
  const bool is_agent = config.role == "agent" || cluster::has_agent_state(disk, config.data_dir);
  if (!is_agent || cluster::has_server_state(disk, config.data_dir)) return {};
  return fail(Code::kNotFound, "this device is an agent; run this command on a server");
}

AbsentDaemon find_why_absent(port_linux::Machine& machine, const Config& config) {
  const bool runs = port_linux::pid_file_owner(config.pid_file).has_value();
  const auto status = cluster::read_daemon_status(machine.disk(), config.run_dir);
  if (status && status->has_failed) return {"failed", status->message};
  if (status && runs) return {"waiting", status->message};
  if (const Result<> open = store::check_not_fenced(config.data_dir + "/store", machine.disk());
      !open)
    return {"failed", open.error().message};
  // A daemon that crashes leaves no message, but its supervisor does.
  const auto supervised =
      machine.disk().read_file(port_linux::supervisor_state_path(config.run_dir));
  if (!runs && supervised && supervised->starts_with("restarting"))
    return {"failed", join({trim(*supervised), "; run `coracle check`, and see its log"})};
  if (runs) return {"starting", "it does not answer yet; run `coracle status` again in a moment"};
  return {"stopped",
          "start its service, or run `coracle start`; if it does run, check --run-dir, and run "
          "this as root"};
}

// A server with a full disk cannot update its Node, so nothing in the API names that cause.
std::string daemon_warning(port_linux::Machine& machine, const Config& config) {
  if (std::string saved = saved_warning(machine.disk(), config); !saved.empty()) return saved;
  const Result<std::string> health = control::ask_daemon(
      machine, control::control_path(config.run_dir), {std::string(control::kHealthCommand)});
  const bool is_full = !health && has_reason(health.error(), control::kStoreDiskIsFull);
  return is_full ? health.error().message : std::string();
}

Result<> check_store_is_writable(port::Disk& disk, const Config& config) {
  const auto status = cluster::read_daemon_status(disk, config.run_dir);
  if (!status || !status->is_store_unwritable) return {};
  return fail(Code::kUnavailable, status->message);
}

std::string node_problems(json::Node node) {
  std::string lines;
  for (const json::Node condition : node["status"]["conditions"]) {
    const std::string_view type = condition["type"].string();
    const std::string_view status = condition["status"].string();
    const bool names_problem = type.ends_with("Pressure") || type.ends_with("Unavailable") ||
                               type.ends_with("Degraded") ||
                               has_word(
                                   "MemoryShort ControllersPaused StoreDamaged BackupFailed "
                                   "BackupUploadFailed BackupWarning OptionsIgnored",
                                   ' ', type);
    const bool is_bad = type == "Ready" ? status != "True" : status == "True" && names_problem;
    if (!is_bad) continue;
    std::string title(type == "Ready" ? "NotReady" : type);
    if (condition["reason"].string() != type) title += join({": ", condition["reason"].string()});
    lines += printable(join({node["metadata"]["name"].string(), ": ", title, ": ",
                             condition["message"].string()})) +
             "\n";
  }
  return lines;
}

}  // namespace coracle::cli
