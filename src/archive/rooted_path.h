// SPDX-License-Identifier: GPL-2.0-or-later
// Resolves an untrusted path below a root: that of an image, an archive, a volume or the node. A
// result is relative to the root, which is "", and has no empty, "." or ".." component.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace coracle::node {

inline constexpr size_t kSymlinksMax = 40;  // in one path, as in Linux

// What ".." at the root and a symlink with an absolute target do.
enum class RootEscape : uint8_t {
  kStayInRoot,  // as after chroot(2)
  kRefuse,      // kForbidden
};

struct PathEntry {
  const std::string& path;  // resolved, apart from its last component
  std::string_view name;    // that component
  size_t depth;             // 0 for an entry of the root
};
using SymlinkTarget = std::optional<std::string>;

// Calls `look_up(const PathEntry&) -> Result<SymlinkTarget>` for each entry on the way, and passes
// its errors on. Too many symlinks are kBadRequest.
template <class LookUp>
Result<std::string> resolve_below_root(std::string_view path, RootEscape escape, LookUp look_up) {
  const auto escaped = [] { return fail(Code::kForbidden, "a symbolic link leaves the root"); };
  std::string rest(path);
  std::string resolved;
  size_t depth = 0;
  size_t links = 0;
  for (size_t at = 0; at < rest.size();) {
    const std::string_view name = std::string_view(rest).substr(at, rest.find('/', at) - at);
    at = std::min(at + name.size() + 1, rest.size());
    if (name.empty() || name == ".") continue;
    if (name == "..") {
      if (depth == 0 && escape == RootEscape::kRefuse) return escaped();
      if (depth > 0) resolved.resize(--depth == 0 ? 0 : resolved.rfind('/'));
      continue;
    }
    const size_t parent_bytes = resolved.size();
    resolved.append(depth == 0 ? "" : "/").append(name);
    const SymlinkTarget target = TRY(look_up(PathEntry{resolved, name, depth}));
    if (!target) {
      ++depth;
      continue;
    }
    if (target->starts_with('/') && escape == RootEscape::kRefuse) return escaped();
    if (++links > kSymlinksMax) return fail(Code::kBadRequest, "too many levels of symlinks");
    if (target->starts_with('/')) depth = 0;
    resolved.resize(depth == 0 ? 0 : parent_bytes);
    rest = join({*target, "/", std::string_view(rest).substr(at)});
    at = 0;
  }
  return resolved;
}

// Without a look at any file: "./usr//lib/../bin/" -> "usr/bin".
inline std::string clean_path(std::string_view path) {
  return *resolve_below_root(path, RootEscape::kStayInRoot, [](const PathEntry&) {
    return Result<SymlinkTarget>(SymlinkTarget());
  });
}

// For the fields in which Kubernetes forbids "..", wherever it would lead.
inline bool has_parent_component(std::string_view path) {
  return has_word(path, '/', "..");
}

}  // namespace coracle::node
