// SPDX-License-Identifier: GPL-2.0-or-later
// The error for a damaged file in the data directory. It names the remedy.
#pragma once

#include <string_view>

#include "base/bytes.h"
#include "base/result.h"
#include "json/checksum.h"

namespace coracle::cluster {

inline Error damaged_file(std::string_view path, std::string_view cause, std::string_view remedy) {
  return fail(Code::kCorrupt, join({path, " is damaged (", cause, "); ", remedy}));
}

// json::parse_checked() with that error.
inline Result<json::Node> parse_checked_file(json::Tree& tree,
                                             std::string_view text,
                                             std::string_view path,
                                             std::string_view remedy) {
  Result<json::Node> object = json::parse_checked(tree, text);
  return object ? object : damaged_file(path, object.error().message, remedy);
}

}  // namespace coracle::cluster
