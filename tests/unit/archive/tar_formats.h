// SPDX-License-Identifier: GPL-2.0-or-later
// Tar entries with unusual headers.
#pragma once

#include "tests/unit/archive/tar_writer.h"

namespace coracle::node {

// Overwrites bytes of the first header, and corrects its checksum.
inline std::string with_header_bytes(std::string entry, size_t offset, std::string_view bytes) {
  entry.replace(offset, bytes.size(), bytes);
  entry.replace(148, 8, 8, ' ');
  unsigned sum = 0;
  for (const char c : entry.substr(0, 512))
    sum += static_cast<uint8_t>(c);
  std::snprintf(entry.data() + 148, 8, "%06o", sum);
  return entry;
}

// `records` are KEY=VALUE, separated by spaces.
inline std::string pax_header(std::string_view records) {
  std::string content;
  for (const std::string_view record : split(records, ' ')) {
    size_t length = record.size() + 2;
    length += std::to_string(length + std::to_string(length).size()).size();
    content += join({std::to_string(length), " ", record, "\n"});
  }
  return tar_entry("pax", content, 'x');
}

}  // namespace coracle::node
