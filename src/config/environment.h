// SPDX-License-Identifier: GPL-2.0-or-later
// Environment variables that other programs have established, such as HTTPS_PROXY.
#pragma once

#include <cstdlib>
#include <string>

#include "base/bytes.h"

namespace coracle {

// The upper-case name wins over the lower-case one, as in Go.
inline std::string environment_variable(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  if (value == nullptr || *value == '\0') value = std::getenv(lower_case(name).c_str());
  return value == nullptr ? "" : value;
}

}  // namespace coracle
