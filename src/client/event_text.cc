// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/event_text.h"

#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::client {

std::string stored_text_of_event(std::string_view line, std::string_view type) {
  api::Skimmer skimmer(line);
  std::string_view ignored;
  if (!skimmer.take("{\"type\":\"") || !skimmer.take(type) || !skimmer.take("\",\"object\":"))
    return {};
  const size_t begin = line.find('{', 1);
  if (!skimmer.take("{\"kind\":") || !skimmer.take_string(ignored)) return {};
  if (!skimmer.take(",\"apiVersion\":") || !skimmer.take_string(ignored)) return {};
  constexpr std::string_view kKey = "\"resourceVersion\":";
  std::string_view version;
  if (!skimmer.take(",\"metadata\":{") || !skimmer.take(kKey) || !skimmer.take_string(version))
    return {};
  if (!skimmer.take(',') || !line.ends_with("}}")) return {};
  const auto digits = static_cast<size_t>(version.data() - line.data());
  const size_t key = digits - 1 - kKey.size();
  const size_t next = digits + version.size() + 2;  // behind the quote and the comma
  return join({line.substr(begin, key - begin), line.substr(next, line.size() - 1 - next)});
}

}  // namespace coracle::client
