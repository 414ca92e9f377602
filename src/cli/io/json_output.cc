// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/io/json_output.h"

#include "cli/io/command_io.h"
#include "control/control.h"

namespace coracle::cli {

bool wants_json(const Config& config) {
  return config.output == "json";
}

void print_json(json::Node document) {
  print(json::write_pretty(document) + "\n");
}

Result<> print_json(std::string_view document) {
  json::Tree tree;
  print_json(TRY(tree.parse(document).with("invalid JSON from the daemon")));
  return {};
}

Result<std::string> ask_for_json(port_linux::Machine& machine,
                                 const Config& config,
                                 const std::vector<std::string>& words) {
  std::vector<std::string> request = words;
  request.insert(request.begin(), std::string(control::kJsonPrefix));
  return control::ask_daemon(machine, control::control_path(config.run_dir), request);
}

Result<int> print_listing(const Config& config, const std::vector<std::string>& words) {
  port_linux::Machine machine;
  if (!wants_json(config)) {
    print(TRY(control::ask_daemon(machine, control::control_path(config.run_dir), words)));
    return 0;
  }
  const std::string document = TRY(ask_for_json(machine, config, words));
  TRY(print_json(document));
  return 0;
}

}  // namespace coracle::cli
