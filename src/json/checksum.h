// SPDX-License-Identifier: GPL-2.0-or-later
// JSON files with a CRC-32C in the member "checksum", so that a changed byte is found although the
// text still parses. port/save.h writes them.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "json/tree.h"

namespace coracle::json {

// Stored files differ in these points, and each keeps its form so that older releases can read it.
struct ChecksumFormat {
  bool is_number = false;  // Otherwise the checksum is a string of decimal digits.
  // Older releases wrote some files without a checksum. A file with this member must have one.
  std::string_view required_with = {};
  // The bytes that the checksum covers, given the object without it. Null stands for its text.
  std::string (*covered)(Node object) = nullptr;
  std::string_view prefix = {};  // Covered before those bytes, though not stored in the file.
};

std::string write_checked(Node object, const ChecksumFormat& format = {});
// Returns the object without its checksum, or kCorrupt with the cause as its message.
Result<Node> parse_checked(Tree& tree, std::string_view text, const ChecksumFormat& format = {});

}  // namespace coracle::json
