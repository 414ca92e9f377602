// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/io/table.h"

#include <algorithm>
#include <string>
#include <vector>

#include "cli/io/command_io.h"
#include "cli/io/printable.h"

namespace coracle::cli {

void print_table(std::span<const TableColumn> columns, json::Node items) {
  std::vector<std::string> lines(items.size() + 1);
  size_t start = 0;
  for (const TableColumn& column : columns) {
    size_t end = 0;
    json::Node item;  // null in the line of the headings
    for (std::string& line : lines) {
      const std::string_view text = item[column.member].string(column.heading);
      line.resize(start, ' ');
      line += printable(text.empty() ? "-" : text);
      end = std::max(end, line.size());
      item = item ? item.next() : items.first();
    }
    start = end + 3;
  }
  for (const std::string& line : lines)
    print(line + "\n");
}

}  // namespace coracle::cli
