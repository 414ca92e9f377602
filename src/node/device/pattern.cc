// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/pattern.h"

#include <optional>

#include "api/schema/processing.h"
#include "archive/rooted_path.h"
#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr size_t kPatternPathsMax = 4096;
constexpr size_t kResourceBytesMax = 64;  // it is also the value of an attribute

// The length of the pattern's first element if it matches `c`; 0 if it does not. As in a shell, a
// bracket that is never closed stands for itself.
size_t match_element(std::string_view pattern, char c) {
  const bool negated = pattern.starts_with("[!") || pattern.starts_with("[^");
  const size_t first = negated ? 2 : 1;
  const size_t end = pattern.front() == '[' ? pattern.find(']', first + 1) : pattern.npos;
  if (end == pattern.npos) return pattern.front() == '?' || pattern.front() == c ? 1 : 0;
  bool found = false;
  for (size_t at = first; at < end; ++at) {
    const char low = pattern[at];
    if (at + 2 < end && pattern[at + 1] == '-') at += 2;
    found = found || (low <= c && c <= pattern[at]);
  }
  return found != negated ? end + 1 : 0;
}

}  // namespace

bool is_extended_resource(std::string_view name) {
  return name.find('/') != name.npos && name.find("kubernetes.io/") == name.npos &&
         !name.starts_with("requests.") && api::label_key_problem(name).empty();
}

Result<DevicePattern> parse_device_pattern(std::string_view option) {
  const auto invalid = [&](std::string_view why) {
    return fail(Code::kBadRequest, join({"device: invalid value \"", option, "\": ", why}));
  };
  const size_t equals = option.find('=');
  if (equals == option.npos) return invalid("use NAME=PATTERN, such as serial=/dev/ttyUSB*");
  const std::string_view name = trim(option.substr(0, equals));
  DevicePattern parsed{join({name.find('/') == name.npos ? kOwnResourcePrefix : "", name}),
                       std::string(trim(option.substr(equals + 1)))};
  if (!is_extended_resource(parsed.resource) || parsed.resource.size() > kResourceBytesMax)
    return invalid("the name must be like serial or example.com/serial, with at most 64 bytes");
  if (!parsed.pattern.starts_with('/') || parsed.pattern.ends_with('/'))
    return invalid("the pattern must be an absolute path to device files");
  if (has_parent_component(parsed.pattern)) return invalid("the pattern must not contain ..");
  if (parsed.pattern.find_first_of("{,") != parsed.pattern.npos)
    return invalid("repeat the option for each pattern; only *, ? and [...] are expanded");
  return parsed;
}

bool matches_wildcards(std::string_view pattern, std::string_view name) {
  std::optional<std::pair<std::string_view, std::string_view>> star;  // where the last * resumes
  while (!name.empty()) {
    if (pattern.starts_with('*')) {
      pattern.remove_prefix(1);
      star = {pattern, name};
    } else if (const size_t used = pattern.empty() ? 0 : match_element(pattern, name.front())) {
      pattern.remove_prefix(used);
      name.remove_prefix(1);
    } else if (star) {
      star->second.remove_prefix(1);
      pattern = star->first;
      name = star->second;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*') == pattern.npos;
}

std::vector<std::string> expand_pattern(port::Disk& disk,
                                        std::string_view pattern,
                                        std::set<std::string>& directories) {
  std::vector<std::string_view> parts = split(pattern, '/');
  std::erase(parts, std::string_view());
  std::vector<std::string> paths{""};
  for (const std::string_view& part : parts) {
    const bool is_literal = part.find_first_of("*?[") == part.npos;
    std::vector<std::string> next;
    for (const std::string& path : paths) {
      const std::string directory = path.empty() ? "/" : path;
      if (!is_literal || &part == &parts.back()) directories.insert(directory);
      if (is_literal) {
        next.push_back(join({path, "/", part}));
        continue;
      }
      const Result<std::vector<std::string>> names = disk.list(directory);
      if (!names) continue;
      for (const std::string& name : *names) {
        if (name.starts_with('.') || !matches_wildcards(part, name)) continue;
        std::string found = join({path, "/", name});
        const Result<port::FileStat> stat = disk.stat(found);
        const bool leads_on =
            &part == &parts.back() || (stat && stat->type == port::FileType::kDirectory);
        if (leads_on && next.size() < kPatternPathsMax) next.push_back(std::move(found));
      }
    }
    paths = std::move(next);
  }
  return paths;
}

}  // namespace coracle::node
