// SPDX-License-Identifier: GPL-2.0-or-later
// Rules for whole Pods: almost nothing of a spec may change (kubernetes ValidatePodUpdate).
#include <optional>
#include <set>

#include "api/conditions.h"
#include "api/kinds/checks.h"
#include "api/kinds/core/pod_template.h"
#include "api/kinds/pod/pod.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr std::string_view kMayChange =
    "pod updates may not change fields other than `spec.containers[*].image`,"
    "`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only "
    "additions to existing tolerations),`spec.terminationGracePeriodSeconds` (allow it to be set "
    "to 1 if it was previously negative)";

void check_same_count(json::Node spec, json::Node old, std::string_view list, Errors& errors) {
  if (spec[list].size() != old[list].size())
    errors.forbidden(field("spec", list), "pod updates may not add or remove containers");
}

void check_deadline(json::Node now, json::Node old, Errors& errors) {
  constexpr std::string_view kPath = "spec.activeDeadlineSeconds";
  if (!old) return;
  if (!now) {
    errors.invalid(kPath, now, "must not update from a positive integer to nil value");
  } else if (now.integer() > old.integer()) {
    errors.invalid(kPath, now, "must be less than or equal to previous value");
  }
}

// All of a toleration but tolerationSeconds.
std::string gist(json::Node toleration) {
  return join({toleration["key"].string(), "\n", toleration["operator"].string(), "\n",
               toleration["value"].string(), "\n", toleration["effect"].string()});
}

void check_tolerations(json::Node now, json::Node old, Errors& errors) {
  std::set<std::string> kept;
  for (json::Node toleration : now)
    kept.insert(gist(toleration));
  for (json::Node toleration : old) {
    if (!kept.contains(gist(toleration)))
      return errors.forbidden("spec.tolerations",
                              "existing toleration can not be modified except its "
                              "tolerationSeconds");
  }
}

void check_gates(json::Node now, json::Node old, Errors& errors) {
  std::set<std::string_view> known;
  for (json::Node gate : old)
    known.insert(gate["name"].string());
  size_t index = 0;
  for (json::Node gate : now) {
    const std::string at = item("spec.schedulingGates", index++);
    const std::string_view name = gate["name"].string();
    if (!known.contains(name))
      errors.forbidden(
          at, join({"only deletion is allowed, but found new scheduling gate '", name, "'"}));
  }
}

// A binding sets the node together with the condition; no other writer of a spec reaches both.
bool is_binding(json::Node pod, json::Node old) {
  if (!old["spec"]["nodeName"].string().empty()) return false;
  const auto is_scheduled = [](json::Node of) {
    return is_condition_true(of["status"], "PodScheduled");
  };
  return is_scheduled(pod) && !is_scheduled(old);
}

// Go omits "" and [], so spelling them out does not change anything.
bool is_omitted_member(json::Node member) {
  return !member || ((member.is_string() || member.is_array()) && !says_something(member));
}

// It copies nothing: the request's memory limit leaves no room for two more specs.
// `ignored` names a member of the outermost objects.
bool is_equivalent(json::Node now, json::Node old, std::optional<std::string_view> ignored = {}) {
  if (now.is_array() && old.is_array() && now.size() == old.size()) {
    json::Node before = old.first();
    for (const json::Node each : now) {
      if (!is_equivalent(each, before, ignored)) return false;
      before = before.next();
    }
    return true;
  }
  if (!now.is_object() || !old.is_object()) return json::equal(now, old);
  const auto counts = [ignored](json::Node member) {
    return member.key() != ignored && !is_omitted_member(member);
  };
  size_t members_now = 0;
  size_t members_before = 0;
  for (const json::Node member : now) {
    if (!counts(member)) continue;
    if (!is_equivalent(member, old[member.key()])) return false;
    ++members_now;
  }
  for (const json::Node member : old)
    members_before += counts(member) ? 1 : 0;
  return members_now == members_before;
}

bool is_allowed_change(std::string_view name, json::Node pod, json::Node old) {
  const json::Node now = pod["spec"][name];
  const json::Node before = old["spec"][name];
  if (json::equal(now, before)) return true;
  if (name == "activeDeadlineSeconds" || name == "tolerations" || name == "schedulingGates")
    return true;  // They have checks of their own.
  if (name == "containers" || name == "initContainers") return is_equivalent(now, before, "image");
  if (name == "nodeName" && is_binding(pod, old)) return true;
  if (name == "terminationGracePeriodSeconds" && before.integer() < 0 && now.integer() == 1)
    return true;
  return is_equivalent(now, before);
}

std::string changed_fields(json::Node pod, json::Node old) {
  std::string names;
  const auto check = [&](json::Node member) {
    if (is_omitted_member(member) || is_allowed_change(member.key(), pod, old)) return;
    names.append(names.empty() ? "\n  changed: spec." : ", spec.").append(member.key());
  };
  for (const json::Node member : pod["spec"]) {
    if (is_omitted_member(old["spec"][member.key()])) check(member);
  }
  for (const json::Node member : old["spec"])
    check(member);
  return names;
}

}  // namespace

void validate_pod(json::Node pod, Errors& errors) {
  if (!pod["spec"]) return errors.required("spec.containers");
  validate_pod_spec(pod["spec"], "spec", errors);
}

void validate_pod_update(json::Node pod, json::Node old, Errors& errors) {
  const json::Node spec = pod["spec"];
  const json::Node before = old["spec"];
  const size_t errors_before = errors.size();
  check_same_count(spec, before, "containers", errors);
  check_same_count(spec, before, "initContainers", errors);
  if (errors.size() > errors_before) return;
  check_deadline(spec["activeDeadlineSeconds"], before["activeDeadlineSeconds"], errors);
  check_tolerations(spec["tolerations"], before["tolerations"], errors);
  check_gates(spec["schedulingGates"], before["schedulingGates"], errors);
  const std::string changed = changed_fields(pod, old);
  if (!changed.empty()) errors.forbidden("spec", std::string(kMayChange) + changed);
}

}  // namespace coracle::api
