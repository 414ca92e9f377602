// SPDX-License-Identifier: GPL-2.0-or-later
// Prints a JSON array of objects as aligned columns.
#pragma once

#include <span>

#include "json/tree.h"

namespace coracle::cli {

struct TableColumn {
  const char* heading;
  const char* member;  // a string
};

void print_table(std::span<const TableColumn> columns, json::Node items);

}  // namespace coracle::cli
