// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/table.h"

namespace coracle::control {

std::string cell(std::string_view text, size_t width) {
  std::string out(text);
  return out.append(out.size() < width ? width - out.size() : 1, ' ');
}

}  // namespace coracle::control
