// SPDX-License-Identifier: GPL-2.0-or-later
// Kills the daemon whenever COMPONENT begins to work on an object named "kill-COMPONENT[-again]",
// as the kernel would if that work took all memory.
#include <csignal>
#include <string>

#include "api/quarantine/quarantine.h"

namespace coracle::api {

void before_object_work(std::string_view component, std::string_view name) {
  const std::string fatal = "kill-" + std::string(component);
  if (name == fatal || name == fatal + "-again") static_cast<void>(std::raise(SIGKILL));
}

}  // namespace coracle::api
