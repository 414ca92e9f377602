// SPDX-License-Identifier: GPL-2.0-or-later
// The size of an object that is to be stored, in bytes and in the terms of the JSON parser.
#pragma once

#include <string_view>

#include "apiserver/request.h"

namespace coracle::apiserver {

// Defaults can multiply the values of a body. This refuses what can no longer be stored, before its
// managed fields and its validation take memory too. Parts that may yet be dropped do not count.
Result<> check_defaulted_size(const Request& request, json::Node object);
bool changes_only_metadata(const Request& request);  // of an update; call it before the defaults

// Whether an object with its managedFields is small enough. They have as many values again as the
// object, and lie deeper.
bool fits_with_managed_fields(std::string_view text, json::Node object);

// Call it when the text to be stored is known. A client cannot use the last part of each limit, so
// that the object can still be marked for deletion and get its status.
Result<> check_object_limits(const Request& request);

}  // namespace coracle::apiserver
