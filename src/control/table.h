// SPDX-License-Identifier: GPL-2.0-or-later
// Text tables and JSON lists in the output of commands.
#pragma once

#include <string>
#include <string_view>

#include "json/tree.h"

namespace coracle::control {

// A cell of a table: at least one space follows the text.
std::string cell(std::string_view text, size_t width);

// Sets the member `name` of `object` to an array of strings, which may be empty.
template <class Strings>
void set_strings(json::Node object, std::string_view name, const Strings& strings) {
  const json::Node array = object.array(name);
  for (const std::string_view each : strings)
    array.append(each);
}

}  // namespace coracle::control
