// SPDX-License-Identifier: GPL-2.0-or-later
// What the commands that support `--output json` have in common.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "config/config.h"
#include "json/tree.h"
#include "port/linux/machine.h"

namespace coracle::cli {

bool wants_json(const Config& config);
void print_json(json::Node document);
Result<> print_json(std::string_view document);

// Asks the daemon on this machine for the JSON form of the listing that `words` request as text.
// kNotFound: no daemon is listening.
Result<std::string> ask_for_json(port_linux::Machine& machine,
                                 const Config& config,
                                 const std::vector<std::string>& words);

// Prints the daemon's answer to `words` in the format that --output selects.
Result<int> print_listing(const Config& config, const std::vector<std::string>& words);

}  // namespace coracle::cli
