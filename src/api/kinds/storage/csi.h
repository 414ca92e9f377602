// SPDX-License-Identifier: GPL-2.0-or-later
// What the kinds around CSI drivers share.
#pragma once

#include <string>
#include <string_view>

#include "api/schema/errors.h"
#include "json/tree.h"

namespace coracle::api {

// apis/core/validation ValidateCSIDriverName
void check_driver_name(json::Node name, std::string_view path, Errors& errors);

}  // namespace coracle::api
