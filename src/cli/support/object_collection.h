// SPDX-License-Identifier: GPL-2.0-or-later
// The API's objects in a support bundle, and the problems that their status shows.
#pragma once

#include <set>
#include <string>

#include "cli/remote/api_session.h"
#include "cli/support/bundle.h"

namespace coracle::cli {

// Before anything else, because it teaches the redactor. Returns the names of the Nodes.
std::set<std::string> collect_objects(ApiSession& session, Bundle& bundle);

}  // namespace coracle::cli
