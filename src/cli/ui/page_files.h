// SPDX-License-Identifier: GPL-2.0-or-later
// The files in page/, which tools/cmake/page_files.cmake compiles into the program.
#pragma once

#include <string_view>

namespace coracle::cli {

struct PageFile {
  std::string_view name;
  std::string_view type;
  std::string_view content;
};

const PageFile* find_page_file(std::string_view name);

}  // namespace coracle::cli
