// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/api/platform.h"

#include <algorithm>
#include <vector>

#include "base/bytes.h"

namespace coracle::node {
namespace {

struct Alias {
  std::string_view name;
  std::string_view architecture;
  std::string_view variant;
};
constexpr Alias kAliases[] = {
    {"x86_64", "amd64", ""},  {"x86-64", "amd64", ""}, {"i386", "386", ""},
    {"aarch64", "arm64", ""}, {"armhf", "arm", "v7"},  {"armel", "arm", "v6"},
};

uint64_t variant_number(const Platform& platform, uint64_t otherwise) {
  if (!platform.variant.starts_with('v')) return otherwise;
  return parse_unsigned(std::string_view(platform.variant).substr(1)).value_or(otherwise);
}

// Best first.
std::vector<Platform> runnable_on(const Platform& host) {
  std::vector<Platform> all = {host};
  const auto add_down = [&](const char* architecture, uint64_t from, uint64_t to) {
    for (uint64_t number = std::min<uint64_t>(from, 9); number >= to; --number)
      all.push_back(make_platform(host.os, architecture, "v" + std::to_string(number)));
  };
  if (host.architecture == "amd64") {
    add_down("amd64", variant_number(host, 1), 1);
    all.push_back({host.os, "386", ""});
  }
  if (host.architecture == "arm64") add_down("arm", 8, 5);
  if (host.architecture == "arm") add_down("arm", variant_number(host, 7), 5);
  return all;
}

std::string_view cpuinfo_field(std::string_view cpuinfo, std::string_view name) {
  for (const std::string_view line : split(cpuinfo, '\n')) {
    const size_t colon = line.find(':');
    if (colon != std::string_view::npos && trim(line.substr(0, colon)) == name)
      return trim(line.substr(colon + 1));
  }
  return {};
}

}  // namespace

std::string Platform::text() const {
  return join({os, "/", architecture, variant.empty() ? "" : "/", variant});
}

Platform make_platform(std::string_view os,
                       std::string_view architecture,
                       std::string_view variant) {
  Platform platform{os.empty() ? "linux" : lower_case(os), lower_case(architecture),
                    lower_case(variant)};
  for (const Alias& alias : kAliases) {
    if (alias.name != platform.architecture) continue;
    platform.architecture = alias.architecture;
    if (!alias.variant.empty()) platform.variant = alias.variant;
  }
  if (parse_unsigned(platform.variant)) platform.variant.insert(0, 1, 'v');
  const bool is_baseline = (platform.architecture == "amd64" && platform.variant == "v1") ||
                           (platform.architecture == "arm64" &&
                            (platform.variant == "v8" || platform.variant == "v8.0"));
  if (is_baseline || platform.architecture == "386") platform.variant.clear();
  return platform;
}

Result<Platform> parse_platform(std::string_view text) {
  std::vector<std::string_view> parts = split(text, '/');
  if (parts.front() != "linux") parts.insert(parts.begin(), "linux");
  if (parts.size() < 2 || parts.size() > 3 || parts[1].empty() || parts[1] == "windows")
    return fail(Code::kBadRequest,
                join({"invalid platform \"", text, "\": use linux/ARCHITECTURE[/VARIANT]"}));
  return make_platform(parts[0], parts[1], parts.size() == 3 ? parts[2] : "");
}

Platform host_platform(std::string_view architecture, std::string_view cpuinfo) {
  if (architecture != "arm") return make_platform("linux", architecture, "");
  std::string_view version = cpuinfo_field(cpuinfo, "CPU architecture");
  if (version == "AArch64") version = "8";
  // The ARM1176 of the first Raspberry Pi reports architecture 7.
  if (cpuinfo_field(cpuinfo, "model name").starts_with("ARMv6")) version = "6";
  version = version.substr(0, 1);  // "5TEJ"
  return make_platform("linux", architecture, parse_unsigned(version) ? version : "7");
}

std::optional<size_t> platform_rank(const Platform& host, const Platform& image) {
  const bool implies_v7 = image.architecture == "arm" && image.variant.empty();
  const std::string wanted = image.text() + (implies_v7 ? "/v7" : "");
  const std::vector<Platform> all = runnable_on(host);
  const auto found = std::ranges::find(all, wanted, &Platform::text);
  if (found == all.end()) return std::nullopt;
  return static_cast<size_t>(found - all.begin());
}

std::optional<size_t> config_platform_rank(const Platform& host, const Platform& image) {
  Platform completed = image;
  if (image.architecture.empty()) completed.architecture = host.architecture;
  if (completed.architecture == host.architecture && image.variant.empty())
    completed.variant = host.variant;
  return platform_rank(host, completed);
}

Error wrong_platform(const Platform& host, std::string_view offered) {
  return fail(Code::kNotAcceptable,
              join({"no match for platform ", host.text(), ": the image is for ",
                    offered.empty() ? "no platform" : offered}));
}

}  // namespace coracle::node
