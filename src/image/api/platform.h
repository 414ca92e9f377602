// SPDX-License-Identifier: GPL-2.0-or-later
// The platform of an image, normalized and matched as containerd does it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace coracle::node {

struct Platform {
  std::string os;
  std::string architecture;
  std::string variant;  // may be empty
  std::string text() const;
};

// Normalizes aliases such as "aarch64" and "armhf". An empty os is "linux".
Platform make_platform(std::string_view os,
                       std::string_view architecture,
                       std::string_view variant);
Result<Platform> parse_platform(std::string_view text);  // "linux/arm/v7", "arm64"
// `cpuinfo` is the text of /proc/cpuinfo, which gives the variant of 32-bit ARM.
Platform host_platform(std::string_view architecture, std::string_view cpuinfo);

// How well an entry of an index suits the host: 0 is best, none means that it does not run there.
// ARM without a variant is v7.
std::optional<size_t> platform_rank(const Platform& host, const Platform& image);
// The same for the platform in an image's config, where builders often leave fields out: what is
// missing does not count against the image.
std::optional<size_t> config_platform_rank(const Platform& host, const Platform& image);

// `offered` is a comma-separated list of platforms.
Error wrong_platform(const Platform& host, std::string_view offered);

}  // namespace coracle::node
