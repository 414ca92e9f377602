// SPDX-License-Identifier: GPL-2.0-or-later
// The help for a terminal, and the sentences that it shares with the reference pages.
#pragma once

#include <string>
#include <string_view>

#include "cli/command_table.h"

namespace coracle::cli {

std::string command_overview();
std::string command_help(const Verb& verb);

std::string flag_synopsis(const Option& option);       // "-o, --output text|json"
std::string option_summary(const Option& option);      // its help text, range and repeatability
std::string option_description(const Option& option);  // the summary, and its default
std::string as_sentence(std::string_view phrase);

// Breaks `text` at spaces into lines of at most 79 columns. The first line starts with `lead`, and
// the others with `indent` spaces.
std::string wrap(std::string lead, std::string_view text, size_t indent);

}  // namespace coracle::cli
