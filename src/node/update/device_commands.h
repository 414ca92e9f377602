// SPDX-License-Identifier: GPL-2.0-or-later
// The programs that an update runs: rauc, reboot, and this program's own gates. All calls block.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "node/update/update_steps.h"
#include "port/plugin_host.h"

namespace coracle::node {

Result<BootSlots> parse_rauc_status(std::string_view text);  // of --output-format=shell
std::string_view command_failure(std::string_view output);   // the line that has the cause

class DeviceCommands {
 public:
  DeviceCommands(port::PluginRunner& runner,
                 std::string_view search_path,
                 std::string_view run_directory)
      : runner_(runner),
        search_path_(search_path),
        run_directory_(run_directory) {}

  Result<BootSlots> read_slots();
  Result<> perform(DeviceAction action, std::string_view bundle);  // those that are commands

 private:
  Result<std::string> run(std::string_view command, std::string_view operand, Duration timeout);

  port::PluginRunner& runner_;
  std::string_view search_path_;
  std::string_view run_directory_;
};

}  // namespace coracle::node
