// SPDX-License-Identifier: GPL-2.0-or-later
// Objects without metadata.managedFields, which can be half of their text.
#pragma once

#include <string>
#include <string_view>

#include "api/object.h"

namespace coracle::api {

// `text` is in normal form, or has only its member `metadata`. Empty if it has no managedFields.
std::string without_managers(std::string_view text);

// For readers that need neither managedFields nor resourceVersion.
json::Node parse_unmanaged(std::string_view text, json::Tree& tree);

}  // namespace coracle::api
