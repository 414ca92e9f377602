// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/text_file.h"

#include "base/text_lines.h"

namespace coracle {

Result<std::vector<std::string>> read_text_lines(port::Disk& disk, const std::string& path) {
  constexpr size_t kTextFileBytesMax = 64 * 1024;
  return text_lines(TRY(disk.read_file(path, kTextFileBytesMax)));
}

}  // namespace coracle
