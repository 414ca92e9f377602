// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/node_taints.h"

#include <algorithm>

#include "api/schema/processing.h"
#include "base/bytes.h"
#include "json/tree.h"

namespace coracle {

namespace {

// The problem with `text`, or nothing.
std::string append_taint(json::Node taints, std::string_view text) {
  const size_t colon = text.rfind(':');
  const std::string_view effect = colon == text.npos ? "" : text.substr(colon + 1);
  if (!has_word("NoSchedule,PreferNoSchedule,NoExecute", ',', effect))
    return "expected KEY[=VALUE]:EFFECT with NoSchedule, PreferNoSchedule or NoExecute";
  const size_t equals = std::min(text.find('='), colon);
  const std::string_view key = text.substr(0, equals);
  const std::string_view value = equals == colon ? "" : text.substr(equals + 1, colon - equals - 1);
  if (std::string problem = api::label_key_problem(key); !problem.empty()) return problem;
  if (std::string problem = api::label_value_problem(value); !problem.empty()) return problem;
  for (const json::Node other : taints) {
    if (other["key"].string() == key && other["effect"].string() == effect)
      return "another taint has the same key and effect";
  }
  const json::Node taint = taints.append_object();
  taint.set("key", key);
  if (!value.empty()) taint.set("value", value);
  taint.set("effect", effect);
  return {};
}

}  // namespace

Result<std::string> node_taints_json(const std::vector<std::string>& taints) {
  json::Tree tree;
  const json::Node list = tree.detached_array();
  for (const std::string& entry : taints) {
    for (const std::string_view text : split(entry, ',')) {
      if (const std::string problem = append_taint(list, trim(text)); !problem.empty())
        return fail(Code::kBadRequest, join({"node-taint: \"", text, "\": ", problem}));
    }
  }
  return taints.empty() ? std::string() : json::write(list);
}

}  // namespace coracle
