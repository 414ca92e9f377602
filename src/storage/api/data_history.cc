// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/api/data_history.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr std::ptrdiff_t kHistoryEntriesMax = 16;

std::string node_suffix(std::string_view node) {
  std::string checksum;
  put_u32(checksum, crc32c(node));
  return "-" + hex(checksum);
}

// The entry of `later` that follows the last one of `earlier`. It is empty if there is none.
std::string_view next_entry(std::string_view later, std::string_view earlier) {
  const std::string_view last = earlier.substr(earlier.rfind(',') + 1);
  std::string_view previous;
  for (const std::string_view entry : split(later, ',')) {
    if (previous == last) return entry;
    previous = entry;
  }
  return {};
}

}  // namespace

std::string_view data_history(json::Node volume) {
  return volume["metadata"]["annotations"][kDataHistory].string();
}

std::string extend_history(std::string_view history, std::string_view id, std::string_view from) {
  while (std::ranges::count(history, ',') + 1 >= kHistoryEntriesMax)
    history.remove_prefix(history.find(',') + 1);
  return join({history, history.empty() ? "" : ",", id, node_suffix(from)});
}

CopyAge age_of_copy(std::string_view copy_history,
                    std::string_view node,
                    std::string_view volume_history) {
  if (!next_entry(copy_history, volume_history).empty()) return CopyAge::kNewer;
  return next_entry(volume_history, copy_history).ends_with(node_suffix(node)) ? CopyAge::kOlder
                                                                               : CopyAge::kUnknown;
}

}  // namespace coracle::api
