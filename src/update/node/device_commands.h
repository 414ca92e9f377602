// SPDX-License-Identifier: GPL-2.0-or-later
// The programs that an update runs: rauc, reboot, and this program's own gates. All calls block.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "port/plugin_host.h"
#include "update/node/update_steps.h"

namespace coracle::node {

Result<BootSlots> parse_rauc_status(std::string_view text);  // of --output-format=shell
// What RAUC knows of the last installation into the booted slot; the text is that of --detailed.
std::string installation_details(std::string_view text);
std::string_view command_failure(std::string_view output);  // the line that has the cause

class DeviceCommands {
 public:
  DeviceCommands(port::PluginRunner& runner,
                 std::string_view search_path,
                 std::string_view run_directory)
      : runner_(runner),
        search_path_(search_path),
        run_directory_(run_directory) {}

  Result<BootSlots> read_slots(std::string_view rauc_config);
  Result<std::string> read_detailed_status();
  Result<> perform(DeviceAction action, std::string_view bundle);  // those that are commands

 private:
  Result<std::string> run(std::string_view command,
                          const std::vector<std::string>& operands,
                          Duration timeout);

  port::PluginRunner& runner_;
  std::string_view search_path_;
  std::string_view run_directory_;
};

}  // namespace coracle::node
