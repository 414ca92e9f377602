// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/pod_changes.h"

#include "api/kind.h"
#include "api/kinds/checks.h"
#include "api/kinds/core/pod_template.h"
#include "api/kinds/pod/pod_validation.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "json/query.h"

namespace coracle::api {
namespace {

constexpr std::string_view kEphemeral = "spec.ephemeralContainers";

Result<> outcome(json::Node pod, const Errors& errors) {
  if (errors.empty()) return {};
  return errors.to_error("Pod", pod["metadata"]["name"].string());
}

void check_amounts(json::Node now, json::Node old, std::string_view list, Errors& errors) {
  const std::string_view what = list == "limits" ? "limits" : "requests";
  for (const json::Node before : old) {
    if (!now[before.key()])
      errors.forbidden("spec", join({"resource ", what, " cannot be removed"}));
  }
  for (const json::Node amount : now) {
    const bool mutable_one = amount.key() == "cpu" || amount.key() == "memory";
    if (!mutable_one && !json::equal(amount, old[amount.key()]))
      errors.forbidden("spec", "only cpu and memory resources are mutable");
  }
}

void check_container_order(json::Node now, json::Node old, std::string_view list, Errors& errors) {
  if (now.size() != old.size())
    return errors.forbidden(join({"spec.", list}),
                            join({list, " may not be added or removed on resize"}));
  json::Node before = old.first();
  for (size_t index = 0; const json::Node container : now) {
    if (container["name"].string() != before["name"].string())
      errors.forbidden(join({"spec.", list, "[", std::to_string(index), "].name"}),
                       join({list, " may not be renamed or reordered on resize"}));
    before = before.next();
    ++index;
  }
}

bool restarts_on_resize(json::Node container) {
  for (const json::Node policy : container["resizePolicy"]) {
    if (policy["restartPolicy"].string() == "RestartContainer") return true;
  }
  return false;
}

}  // namespace

Result<> validate_ephemeral_containers(json::Node pod, json::Node old) {
  TRY(validate_changed(kPod, pod));
  Errors errors;
  PodRules rules;
  rules.host_users = pod["spec"]["hostUsers"].boolean(true);
  Errors known;  // what is stored was judged when it was made
  check_volumes(pod["spec"]["volumes"], "spec.volumes", rules, known);
  for (std::string_view list : {"containers", "initContainers"}) {
    for (const json::Node container : pod["spec"][list])
      rules.containers.insert(container["name"].string());
  }
  check_ephemeral_containers(pod["spec"]["ephemeralContainers"], kEphemeral, rules, errors);
  for (const json::Node before : old["spec"]["ephemeralContainers"]) {
    const std::string_view name = before["name"].string();
    const json::Node now = find_by(pod["spec"]["ephemeralContainers"], "name", name);
    if (now && json::equal(now, before)) continue;
    errors.forbidden(kEphemeral, join({"existing ephemeral containers \"", name, "\" may not be ",
                                       now ? "changed" : "removed"}));
  }
  return outcome(pod, errors);
}

Result<> validate_resize(json::Node pod, json::Node old) {
  Errors errors;
  for (std::string_view list : {"containers", "initContainers"})
    check_container_order(pod["spec"][list], old["spec"][list], list, errors);
  TRY(outcome(pod, errors));
  TRY(validate_changed(kPod, pod));
  for (std::string_view list : {"containers", "initContainers"}) {
    for (const json::Node container : pod["spec"][list]) {
      const json::Node now = container["resources"];
      const json::Node before =
          find_by(old["spec"][list], "name", container["name"].string())["resources"];
      if (json::equal(now, before)) continue;
      if (list == "initContainers" && container["restartPolicy"].string() != "Always" &&
          restarts_on_resize(container))
        errors.forbidden("spec.initContainers",
                         "non-sidecar init containers with a resize policy of RestartContainer "
                         "cannot be resized");
      for (std::string_view each : {"limits", "requests"})
        check_amounts(now[each], before[each], each, errors);
    }
  }
  for (const std::string_view each : {"limits", "requests"})
    check_amounts(pod["spec"]["resources"][each], old["spec"]["resources"][each], each, errors);
  const std::string_view quality = quality_of_service(pod["spec"]);
  if (quality != quality_of_service(old["spec"]))
    errors.invalid("spec", quality, "Pod QOS Class may not change as a result of resizing");
  return outcome(pod, errors);
}

}  // namespace coracle::api
