// SPDX-License-Identifier: GPL-2.0-or-later
// The option `device`: which files of the host make up an extended resource.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::node {

inline constexpr std::string_view kOwnResourcePrefix = "coracle.io/";

struct DevicePattern {
  std::string resource;  // "coracle.io/serial"
  std::string pattern;   // "/dev/ttyUSB*"
};

// "NAME=PATTERN". A name without a domain gets kOwnResourcePrefix.
Result<DevicePattern> parse_device_pattern(std::string_view option);
bool is_extended_resource(std::string_view name);

// One component of a path against `*`, `?`, `[a-z]` and `[!a-z]`.
bool matches_wildcards(std::string_view pattern, std::string_view name);
// The paths that may match, in order. Adds the directories whose entries decide that.
std::vector<std::string> expand_pattern(port::Disk& disk,
                                        std::string_view pattern,
                                        std::set<std::string>& directories);

}  // namespace coracle::node
