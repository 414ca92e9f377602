// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <optional>
#include <string_view>

namespace coracle::node {

// An image's STOPSIGNAL: a number, or a name with or without "SIG" in any case, such as "SIGQUIT",
// "winch" or "SIGRTMIN+3". Empty is SIGTERM. The numbers are those of x86, ARM and RISC-V.
std::optional<int> parse_stop_signal(std::string_view name);

inline constexpr int kDefaultStopSignal = 15;

}  // namespace coracle::node
