// SPDX-License-Identifier: GPL-2.0-or-later
// Ends the daemon whenever COMPONENT begins to work on an object with one of the names below.
#include <csignal>
#include <cstdlib>
#include <string>
#include <vector>

#include "api/quarantine/quarantine.h"

namespace coracle::api {

void before_object_work(std::string_view component, std::string_view name) {
  if (!name.ends_with(component)) return;
  name.remove_suffix(component.size());
  if (name == "abort-" || name == "abort-again-") std::abort();
  if (name == "crash-") static_cast<void>(std::raise(SIGSEGV));
  if (name == "sigkill-") static_cast<void>(std::raise(SIGKILL));  // as if it came from outside
  if (name == "exhaust-") {  // The test has set a memory limit far below this.
    static std::vector<std::string> held;
    held.assign(256, std::string(size_t{1} << 20, 'a'));
  }
}

}  // namespace coracle::api
