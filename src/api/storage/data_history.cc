// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/storage/data_history.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr std::ptrdiff_t kHistoryIdsMax = 16;

bool continues(std::string_view later, std::string_view earlier) {
  if (earlier.empty()) return !later.empty();
  const std::string_view last = earlier.substr(earlier.rfind(',') + 1);
  const size_t comma = later.rfind(',');
  return comma != std::string_view::npos && has_word(later.substr(0, comma), ',', last);
}

}  // namespace

std::string_view data_history(json::Node volume) {
  return volume["metadata"]["annotations"][kDataHistory].string();
}

std::string extend_history(std::string_view history, std::string_view id) {
  while (std::ranges::count(history, ',') + 1 >= kHistoryIdsMax)
    history.remove_prefix(history.find(',') + 1);
  return join({history, history.empty() ? "" : ",", id});
}

CopyAge age_of_copy(std::string_view copy_history, std::string_view volume_history) {
  if (continues(copy_history, volume_history)) return CopyAge::kNewer;
  return continues(volume_history, copy_history) ? CopyAge::kOlder : CopyAge::kUnknown;
}

}  // namespace coracle::api
