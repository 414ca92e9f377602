// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle check`: what the kernel and the machine have of what pods need, with the remedy for what
// is missing.
#include <algorithm>
#include <vector>

#include <unistd.h>

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/json_output.h"
#include "cli/trial_container.h"
#include "control/runtime_version.h"
#include "json/tree.h"
#include "network/cli/network_findings.h"
#include "node/cri/runtime_choice.h"
#include "pki/library.h"
#include "port/linux/check/data_disk_check.h"
#include "port/linux/check/kernel_check.h"
#include "port/linux/check/time_width.h"
#include "port/linux/disk.h"
#include "port/linux/machine.h"
#include "port/linux/sandbox/crun.h"
#include "port/linux/sandbox/sandbox.h"

namespace coracle::cli {

namespace {

using port_linux::Finding;

constexpr size_t kStateWidth = 10;

// The data directory, or the nearest directory above it that is there: the same file system.
std::string existing_directory(port::Disk& disk, std::string path) {
  while (path.size() > 1 && !disk.stat(path)) {
    const size_t slash = path.rfind('/');
    path.resize(slash == std::string::npos ? 0 : std::max<size_t>(slash, 1));
  }
  return path.empty() ? "." : path;
}

// The kernel is tried in another directory if that of the data is not writable.
std::vector<Finding> check_kernel_and_disk(const std::string& directory) {
  const Finding writable = port_linux::check_writable(directory);
  std::vector<Finding> findings;
  if (writable.present) findings = port_linux::check_kernel(directory);
  for (const char* other : {"/run", "/tmp", "/dev/shm", "/dev"}) {
    if (!findings.empty() || !port_linux::check_writable(other).present) continue;
    findings = port_linux::check_kernel(other);
    std::erase_if(findings, [](const Finding& finding) {
      return finding.feature == port_linux::kOverlayOnDataDir ||
             finding.feature == port_linux::kAttributesOnDataDir ||
             finding.feature == port_linux::kCapabilitiesOnDataDir;
    });
  }
  findings.push_back(writable);
  if (writable.present) findings.push_back(port_linux::check_persistent(directory));
  return findings;
}

void check_runtime(const Config& config, const std::string& crun, std::vector<Finding>& findings) {
  const Result<port::RuntimeFeatures> features = port_linux::Crun(crun).features();
  if (!features) {
    const bool is_absent = features.error().code == Code::kNotFound;
    const std::string absent = crun.empty() ? "not found" : "not found at " + crun;
    findings.push_back(
        {"crun", "", true, false, is_absent ? absent : features.error().message,
         "install crun (Debian: apt install crun; Buildroot: BR2_PACKAGE_CRUN), or set --crun"});
    return;
  }
  port_linux::Machine machine;
  findings.push_back(
      {"crun", "", true, true, control::runtime_version(machine, crun, config.run_dir), {}});
  const auto add = [&](std::string_view feature, bool has, const char* effect, const char* remedy) {
    findings.push_back({feature, "", true, has, has ? "" : effect, has ? "" : remedy});
  };
  add("crun with libcap", features->capabilities,
      "no +CAP in `crun --version`; Pods are refused, since they would run as root",
      "build crun with libcap (Buildroot: BR2_PACKAGE_LIBCAP; Yocto: PACKAGECONFIG caps)");
  add("crun with libseccomp", features->seccomp,
      "no +SECCOMP in `crun --version`; Pods with a seccompProfile are refused",
      "build crun with libseccomp (Buildroot: BR2_PACKAGE_LIBSECCOMP; Yocto: PACKAGECONFIG "
      "seccomp)");
}

// Only if nothing is missing: it would fail for the same cause, in less clear words.
void check_container(const Config& config,
                     const std::string& directory,
                     std::vector<Finding>& findings) {
  bool has_seccomp = true;
  for (const Finding& finding : findings) {
    if (finding.needed && !finding.present) return;
    if (finding.feature == port_linux::kSystemCallFilter) has_seccomp = finding.present;
  }
  const Result<> ran = run_trial_container(config, directory, has_seccomp);
  findings.push_back({"container", "", true, ran.has_value(),
                      ran ? "started, without root or capabilities" : ran.error().message,
                      ran ? ""
                          : "check coracle-shim and crun, and that data-dir is neither full nor "
                            "mounted with noexec"});
}

Finding check_cri_socket(port::Disk& disk, const std::string& endpoint) {
  const Result<std::string> path = node::parse_runtime_endpoint(endpoint);
  const Result<port::FileStat> found = path ? disk.stat(*path) : path.error();
  const bool is_socket = found && found->type == port::FileType::kSocket;
  return {"CRI socket",
          "",
          true,
          is_socket,
          found ? endpoint : found.error().message,
          is_socket ? "" : "start the runtime, or correct container-runtime-endpoint"};
}

std::vector<Finding> check_machine(const Config& config) {
  port_linux::RealDisk disk;
  const std::string directory = existing_directory(disk, config.data_dir);
  if (config.disable_agent)
    return {port_linux::check_writable(directory), port_linux::check_persistent(directory)};
  // First, because its probes are forks of a process without threads.
  std::vector<Finding> findings = check_kernel_and_disk(directory);
  if (!config.container_runtime_endpoint.empty()) {
    findings.push_back(check_cri_socket(disk, config.container_runtime_endpoint));
    check_host_network(config, findings);
    return findings;
  }
  const Result<std::string> found = port_linux::find_program("crun");
  const std::string crun = config.crun.empty() && found ? *found : config.crun;
  if (sizeof(void*) < sizeof(int64_t)) findings.push_back(port_linux::check_time_width({crun}));
  check_runtime(config, crun, findings);
  check_host_network(config, findings);
  check_container(config, directory, findings);
  return findings;
}

Finding check_tls13() {
  const std::string library = "mbedTLS " + pki::library_version();
  if (pki::library_has_tls13()) return {"TLS 1.3", "", false, true, library, {}};
  return {"TLS 1.3",
          "",
          false,
          false,
          library + " lacks it; webhooks that require it, such as Gatekeeper, cannot be called",
          "build Coracle with mbedTLS 3.6 or later, or let the webhooks accept TLS 1.2"};
}

std::string_view state(const Finding& finding) {
  if (finding.present) return "ok";
  return finding.needed ? "MISSING" : "limited";
}

void print_findings(const std::vector<Finding>& findings) {
  size_t feature_width = std::string_view("FEATURE").size();
  size_t symbol_width = std::string_view("KERNEL OPTIONS").size();
  for (const Finding& finding : findings) {
    feature_width = std::max(feature_width, finding.feature.size());
    symbol_width = std::max(symbol_width, finding.symbol.size());
  }
  feature_width += 3;
  symbol_width += 3;
  print(join({control::cell("FEATURE", feature_width), control::cell("STATE", kStateWidth),
              control::cell("KERNEL OPTIONS", symbol_width), "NOTE\n"}));
  for (const Finding& finding : findings) {
    std::string line = join({control::cell(finding.feature, feature_width),
                             control::cell(state(finding), kStateWidth),
                             control::cell(finding.symbol, symbol_width), finding.detail});
    line.resize(line.find_last_not_of(' ') + 1);
    print(line + "\n");
    if (finding.remedy.empty()) continue;
    print(join({control::cell("", feature_width), "remedy: ", finding.remedy, "\n"}));
  }
}

void append_findings(json::Node items, const std::vector<Finding>& findings) {
  for (const Finding& finding : findings) {
    const json::Node item = items.append_object();
    item.set("feature", finding.feature);
    item.set("state", lower_case(state(finding)));
    item.set("required", finding.needed);
    const json::Node symbols = item.array("kernelOptions");
    for (const std::string_view symbol : split(finding.symbol, ' ')) {
      if (!symbol.empty()) symbols.append(symbol);
    }
    item.set("note", finding.detail);
    item.set("remedy", finding.remedy);
  }
}

}  // namespace

Result<int> run_check(const Arguments& arguments) {
  if (::geteuid() != 0 && !arguments.config.disable_agent)
    return fail(Code::kForbidden,
                "must be run as root, because it tests kernel features by using them; for a "
                "server that runs no Pods, add --disable-agent");
  if (!arguments.positional.empty()) {
    TRY(run_trial_container(arguments.config, arguments.config.run_dir, false));
    return 0;
  }
  std::vector<Finding> findings = check_machine(arguments.config);
  findings.push_back(check_tls13());
  const auto lacks = [&](bool needed) -> int64_t {
    return std::count_if(findings.begin(), findings.end(), [needed](const Finding& finding) {
      return !finding.present && finding.needed == needed;
    });
  };
  if (wants_json(arguments.config)) {
    json::Tree tree;
    const json::Node report = tree.make_object();
    append_findings(report.array("items"), findings);
    report.set("missing", lacks(true));
    report.set("limited", lacks(false));
    print_json(report);
  } else {
    print_findings(findings);
    print(join({"\n", std::to_string(findings.size()),
                " features tried: ", std::to_string(lacks(true)), " missing, ",
                std::to_string(lacks(false)), " limited\n"}));
  }
  return lacks(true) > 0 ? 1 : 0;
}

}  // namespace coracle::cli
