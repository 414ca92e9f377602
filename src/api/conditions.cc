// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/conditions.h"

#include "json/utf8.h"

namespace coracle::api {

void set_or_remove(json::Node object, std::string_view name, std::string_view text) {
  if (text.empty())
    object.remove(name);
  else
    object.set(name, text);
}

json::Node find_condition(json::Node status, std::string_view type) {
  for (const json::Node condition : status["conditions"]) {
    if (condition["type"].string() == type) return condition;
  }
  return {};
}

bool is_condition_true(json::Node status, std::string_view type) {
  return find_condition(status, type)["status"].string() == "True";
}

void set_condition(json::Node status, const ConditionValue& value, Wall now) {
  json::Node condition = find_condition(status, value.type);
  if (!condition) {
    condition = status.array("conditions").append_object();
    condition.set("type", value.type);
  }
  const bool moved = condition["status"].string() != value.status;
  condition.set("status", value.status);
  if (moved) condition.set("lastTransitionTime", rfc3339(now));
  set_or_remove(condition, "reason", value.reason);
  constexpr size_t kMessageBytesMax = 32 * 1024;  // It may quote a field of any length.
  set_or_remove(condition, "message", json::utf8_prefix(value.message, kMessageBytesMax));
}

void set_pod_condition(json::Node pod, const ConditionValue& value, Wall now) {
  set_condition(pod.object("status"), value, now);
  find_condition(pod["status"], value.type)
      .set("observedGeneration", pod["metadata"]["generation"].integer());
}

}  // namespace coracle::api
