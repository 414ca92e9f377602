// SPDX-License-Identifier: GPL-2.0-or-later
// Kills the daemon whenever COMPONENT begins to work on an object named "kill-COMPONENT", as the
// kernel would if that work took all memory.
#include <csignal>

#include "api/quarantine/quarantine.h"

namespace coracle::api {

void before_object_work(std::string_view component, std::string_view name) {
  constexpr std::string_view kPrefix = "kill-";
  if (name.starts_with(kPrefix) &&
      name.substr(kPrefix.size(), name.find('.') - kPrefix.size()) == component)
    static_cast<void>(std::raise(SIGKILL));
}

}  // namespace coracle::api
