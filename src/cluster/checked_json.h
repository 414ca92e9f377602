// SPDX-License-Identifier: GPL-2.0-or-later
// JSON files with a checksum, so that a changed byte is found although the text still parses.
// A document without the member "checksum", as older releases write it, is accepted as it is.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "json/tree.h"

namespace coracle::cluster {

std::string write_checked(json::Node object);
// The object without its checksum. kCorrupt: "<path> is damaged (<cause>); <remedy>".
Result<json::Node> parse_checked(json::Tree& tree,
                                 std::string_view text,
                                 std::string_view path,
                                 std::string_view remedy);
Error damaged_file(std::string_view path, std::string_view cause, std::string_view remedy);

}  // namespace coracle::cluster
