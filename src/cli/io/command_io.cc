// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/io/command_io.h"

#include <cstdio>

#include "base/bytes.h"

namespace coracle::cli {

Result<std::string> absolute_path(port::Disk& disk, const std::string& path) {
  if (path.starts_with('/')) return path;
  const auto self = TRY(disk.tree("/proc/self"));
  return join({TRY(self->read_link("cwd")), "/", path});
}

void print(std::string_view text) {
  static_cast<void>(std::fwrite(text.data(), 1, text.size(), stdout));
}

void print_error(std::string_view text) {
  static_cast<void>(std::fwrite(text.data(), 1, text.size(), stderr));
}

}  // namespace coracle::cli
