// SPDX-License-Identifier: GPL-2.0-or-later
// The sources of options that are stored on the device: YAML files and the kernel command line.
// What cannot be used is added to Config::skipped or Config::warnings, and the rest still applies.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "config/config.h"
#include "port/disk.h"

namespace coracle {

class ConfigFiles {
 public:
  // `command` is of Commands.
  ConfigFiles(Config& config, uint32_t command, port::Disk& disk)
      : config_(config),
        command_(command),
        disk_(disk) {}

  // Each may be absent if `path` is the default of its option. An empty path names no file.
  Result<> read_main(const std::string& path);  // and PATH.d/*.yaml
  Result<> read_boot(const std::string& path);
  Result<> read_kernel_command_line(const std::string& path);

 private:
  Result<> read_yaml(const std::string& path);
  const Option* find_key(const std::string& path, std::string_view key);
  Result<> tolerate(Result<> outcome);

  Config& config_;
  const uint32_t command_;
  port::Disk& disk_;
};

}  // namespace coracle
