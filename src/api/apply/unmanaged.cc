// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/apply/unmanaged.h"

#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::api {

std::string without_managers(std::string_view text) {
  constexpr std::string_view kKey = ",\"managedFields\":";
  Skimmer skimmer(text);
  if (!skimmer.enter("metadata") || !skimmer.enter("managedFields")) return {};
  const std::string_view value = skimmer.take_value();
  const auto begin = static_cast<size_t>(value.data() - text.data());
  if (value.empty() || !text.substr(0, begin).ends_with(kKey)) return {};
  return join({text.substr(0, begin - kKey.size()), text.substr(begin + value.size())});
}

json::Node parse_unmanaged(std::string_view text, json::Tree& tree) {
  const std::string shorter = without_managers(text);
  const Result<json::Node> root = tree.parse(shorter.empty() ? text : shorter);
  return root ? *root : json::Node();
}

}  // namespace coracle::api
