// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle check`: what the kernel and the machine have of what pods need, with the remedy for what
// is missing.
#include <algorithm>
#include <vector>

#include <unistd.h>

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/json_output.h"
#include "control/runtime_version.h"
#include "json/tree.h"
#include "port/linux/check/kernel_check.h"
#include "port/linux/machine.h"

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

Finding find_runtime(port_linux::Machine& machine, const Config& config) {
  Finding finding{"crun", "", true, true, {}, {}};
  finding.detail = control::runtime_version(machine, config.crun, config.data_dir);
  if (finding.detail != "unknown") return finding;
  finding.present = false;
  finding.detail = config.crun.empty() ? "not found" : join({"not found at ", config.crun});
  finding.remedy =
      "install crun (Debian: apt install crun; Buildroot: BR2_PACKAGE_CRUN), or set --crun";
  return finding;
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
  if (::geteuid() != 0)
    return fail(Code::kForbidden,
                "must be run as root, because it tests kernel features by using them");
  std::string scratch;
  {
    port_linux::Machine machine;
    scratch = existing_directory(machine.disk(), arguments.config.data_dir);
  }
  std::vector<Finding> findings = port_linux::check_kernel(scratch);
  port_linux::Machine machine;  // only now: probes are forks of a process without threads
  findings.push_back(find_runtime(machine, arguments.config));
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
