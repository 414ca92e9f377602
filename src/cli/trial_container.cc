// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/trial_container.h"

#include <utility>

#include "base/bytes.h"
#include "node/host/cgroups.h"
#include "node/host/machine.h"
#include "node/runtime/bundle.h"
#include "port/linux/machine.h"
#include "port/linux/sandbox/sandbox.h"

namespace coracle::cli {

namespace {

constexpr Duration kTrialTimeout = seconds(60);
constexpr uint32_t kTrialUser = 65534;
constexpr std::string_view kTrialContainer =
    R"({"securityContext": {"capabilities": {"drop": ["ALL"]}}})";
constexpr std::string_view kTrialPodWithSeccomp =
    R"({"spec": {"securityContext": {"seccompProfile": {"type": "RuntimeDefault"}}}})";

Result<> write_trial_root(port::Disk& disk, const Config& config, const std::string& directory) {
  const std::string shim = config.shim.empty() ? TRY(port_linux::find_shim()) : config.shim;
  const auto tree = TRY(disk.tree(directory));
  for (const char* name : {"sandbox", "lower", "upper", "work", "rootfs"}) {
    TRY(tree->make_directory(name, 0755));
    TRY(tree->set_mode(name, 0755));  // whatever the umask is
  }
  const std::string program = TRY(disk.read_file(shim));
  TRY(disk.write_file(directory + "/lower/coracle-shim", program, 0755));
  return tree->set_mode("lower/coracle-shim", 0755);
}

Result<std::string> trial_config(port::Disk& disk, const std::string& cgroup, bool with_seccomp) {
  json::Tree pod_tree;
  json::Tree container_tree;
  const node::Image image;
  const node::ProcessUser user{kTrialUser, kTrialUser, {}, "/"};
  const node::Machine machine = node::read_machine(disk);
  const json::Node pod = TRY(pod_tree.parse(with_seccomp ? kTrialPodWithSeccomp : "{}"));
  const json::Node container = TRY(container_tree.parse(kTrialContainer));
  return node::oci_config({.pod = pod,
                           .container = container,
                           .image = image,
                           .user = user,
                           .arguments = {"/coracle-shim", "status"},
                           .environment = {"HOME=/"},
                           .binds = {},
                           .cgroup_path = cgroup,
                           .oom_score_adjust = 1000,
                           .capabilities = machine.capabilities});
}

class Trial final : port::SandboxEvents, port::Alarm {
 public:
  Trial(port_linux::Machine& machine, std::string directory)
      : machine_(machine),
        directory_(std::move(directory)),
        timer_(machine.clock().timer(*this)) {}

  // Returns the log of the container.
  Result<std::string> run() {
    sandbox_ = TRY(machine_.sandboxes().create({directory_ + "/sandbox", "check"}, *this));
    timer_->arm(machine_.clock().now() + kTrialTimeout);
    machine_.run();
    if (!failure_.empty()) return fail(Code::kIo, failure_);
    return machine_.disk().read_file(directory_ + "/log");
  }

 private:
  void on_ready() override {
    const std::string& at = directory_;
    const port::SandboxMount root{
        "overlay", "overlay", at + "/rootfs",
        join({"lowerdir=", at, "/lower,upperdir=", at, "/upper,workdir=", at, "/work"})};
    sandbox_->start({.id = "check", .bundle = at, .mounts = {root}, .log_path = at + "/log"});
  }
  void on_container(const port::ContainerRecord& record) override {
    if (record.phase == port::ContainerPhase::kFailedToStart) finish(record.message);
    if (record.phase != port::ContainerPhase::kExited) return;
    finish(record.exit_code == 0 ? "" : "it exited with " + std::to_string(record.exit_code));
  }
  void on_lost(std::string_view why) override {
    if (!is_finished_) failure_ = why;
    machine_.stop();
  }
  void on_alarm(port::Timer&) override {
    if (is_finished_) return machine_.stop();
    finish("it did not finish within 60 s");
  }
  void finish(std::string failure) {
    if (std::exchange(is_finished_, true)) return;
    failure_ = std::move(failure);
    sandbox_->end();
    timer_->arm(machine_.clock().now() + kTrialTimeout);
  }

  port_linux::Machine& machine_;
  const std::string directory_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::Sandbox> sandbox_;
  std::string failure_;
  bool is_finished_ = false;
};

// `status` has the lines of /proc/self/status.
Result<> check_confinement(std::string_view status, bool with_seccomp) {
  const auto has = [status](std::string_view text) { return status.find(text) != status.npos; };
  if (!has(join({"Uid:\t", std::to_string(kTrialUser), "\t"})))
    return fail(Code::kIo, "it did not run as the user that it asked for");
  if (!has("CapBnd:\t0000000000000000")) return fail(Code::kIo, "it kept its capabilities");
  if (with_seccomp && !has("Seccomp:\t2")) return fail(Code::kIo, "it had no seccomp filter");
  return {};
}

Result<> run_trial_in(port_linux::Machine& machine,
                      const Config& config,
                      const std::string& directory,
                      const std::string& cgroup,
                      bool with_seccomp) {
  TRY(write_trial_root(machine.disk(), config, directory));
  const std::string text = TRY(trial_config(machine.disk(), cgroup, with_seccomp));
  TRY(machine.disk().write_file(directory + "/config.json", text, 0600));
  return check_confinement(TRY(Trial(machine, directory).run()), with_seccomp);
}

}  // namespace

Result<> run_trial_container(const Config& config, const std::string& parent, bool with_seccomp) {
  port_linux::Machine machine({config.shim, config.crun});
  char draw[4];
  machine.random().fill(draw, sizeof draw);
  const std::string name = join({config.cgroup_parent.substr(0, config.cgroup_parent.find('/')),
                                 "-check-", hex({draw, sizeof draw})});
  const std::string directory = join({parent, "/", name});
  TRY(machine.disk().make_directories(directory, 0700));
  node::Cgroups cgroups(machine.disk(), "/sys/fs/cgroup", name);
  Result<> outcome =
      run_trial_in(machine, config, directory, cgroups.container_path("", "check"), with_seccomp);
  cgroups.remove_pod("");
  cgroups.remove_parent();
  static_cast<void>(machine.disk().remove_tree(directory));
  return outcome;
}

}  // namespace coracle::cli
