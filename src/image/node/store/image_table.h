// SPDX-License-Identifier: GPL-2.0-or-later
// The file refs.json, which lists the images of a store. Version 1 has neither a version nor a
// checksum, and lists only loaded images; version 2 adds keys to it.
#pragma once

#include <string>
#include <vector>

#include "image/api/image.h"
#include "image/api/store_paths.h"
#include "port/disk.h"

namespace coracle::node {

struct ImageTable {
  std::vector<Image> images;         // without what their configs say
  std::vector<std::string> imports;  // the archives of import/ that were loaded
};

std::string table_text(const std::vector<Image>& images, const std::vector<std::string>& imports);
Result<ImageTable> parse_table(std::string_view text);

struct StoredTable {
  ImageTable table;
  bool needs_writing = false;  // one of its two files is damaged, missing or out of date
};
// A damaged table is replaced by its copy. If both are damaged, the images are recovered from their
// configs without names. Fails only if a later release wrote the table.
Result<StoredTable> read_table(port::Disk& disk, const StorePaths& paths);

// Reads and verifies the image's config, and checks that its layers exist.
Result<> complete_image(port::Disk& disk, const StorePaths& paths, Image& image);

}  // namespace coracle::node
