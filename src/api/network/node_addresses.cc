// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/network/node_addresses.h"

#include "base/search.h"

namespace coracle::api {

bool is_node_address(const State& state, const Ip& address) {
  const std::string text = address.text();
  bool is_found = false;
  for_each(state, kNode, {}, [&](const ObjectRef& node) {
    if (is_found || !contains(node->after_metadata(), text)) return;
    json::Tree tree;
    for (const json::Node each : node->parse(tree)["status"]["addresses"])
      is_found = is_found || each["address"].string() == text;
  });
  return is_found;
}

}  // namespace coracle::api
