// SPDX-License-Identifier: GPL-2.0-or-later
// Security contexts (kubernetes pkg/apis/core/validation, ValidateSecurityContext).
#include "api/kinds/checks.h"
#include "api/kinds/pod/pod_validation.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr size_t kSysctlBytesMax = 253;

void check_localhost_profile(json::Node name, std::string_view path, Errors& errors) {
  if (!name) return errors.required(path, "must be set when seccomp type is Localhost");
  if (name.string().starts_with('/')) errors.invalid(path, name, "must be a relative path");
  if (join({"/", name.string(), "/"}).find("/../") != std::string::npos)
    errors.invalid(path, name, "must not contain '..'");
}

void check_profiles(json::Node context, std::string_view path, Errors& errors) {
  const json::Node seccomp = context["seccompProfile"];
  const std::string seccomp_path = field(path, "seccompProfile");
  const bool is_local = seccomp["type"].string() == "Localhost";
  if (is_local)
    check_localhost_profile(seccomp["localhostProfile"], field(seccomp_path, "localhostProfile"),
                            errors);
  if (!is_local && says_something(seccomp["localhostProfile"]))
    errors.invalid(field(seccomp_path, "localhostProfile"), seccomp["localhostProfile"],
                   "can only be set when seccomp type is Localhost");
  const std::string_view armor = context["appArmorProfile"]["type"].string();
  if (!armor.empty() && armor != "Unconfined") refuse(field(path, "appArmorProfile.type"), errors);
}

// Segments of a-z, 0-9, '-' and '_' that begin and end with a letter or digit.
bool is_sysctl_name(std::string_view name) {
  const auto is_plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  char before = '.';
  for (const char c : name) {
    const bool ends = c == '.' || c == '/';
    if (!ends && !is_plain(c) && c != '-' && c != '_') return false;
    const bool began = before == '.' || before == '/';
    if (ends ? !is_plain(before) : began && !is_plain(c)) return false;
    before = c;
  }
  return is_plain(before) && name.size() <= kSysctlBytesMax;
}

void check_sysctls(json::Node sysctls, std::string_view path, Errors& errors) {
  std::set<std::string_view> seen;
  size_t index = 0;
  for (json::Node sysctl : sysctls) {
    const std::string at = field(item(path, index++), "name");
    if (!is_sysctl_name(sysctl["name"].string()))
      errors.invalid(at, sysctl["name"],
                     "must have at most 253 characters and match regex "
                     "([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?");
    if (!seen.insert(sysctl["name"].string()).second) errors.duplicate(at, sysctl["name"]);
  }
}

}  // namespace

void check_pod_security(json::Node context, std::string_view path, Errors& errors) {
  size_t index = 0;
  for (json::Node group : context["supplementalGroups"])
    is_group_id(group, item(field(path, "supplementalGroups"), index++), errors);
  if (context["supplementalGroupsPolicy"].string() == "Strict")
    refuse(field(path, "supplementalGroupsPolicy"), errors);
  check_profiles(context, path, errors);
  check_sysctls(context["sysctls"], field(path, "sysctls"), errors);
}

void check_container_security(json::Node context, std::string_view path, Errors& errors) {
  const json::Node escalation = context["allowPrivilegeEscalation"];
  if (escalation && !escalation.boolean() && context["privileged"].boolean())
    errors.invalid(path, context,
                   "cannot set `allowPrivilegeEscalation` to false and `privileged` to true");
  const json::Node proc = context["procMount"];
  if (says_something(proc) && proc.string() != "Default") refuse(field(path, "procMount"), errors);
  check_profiles(context, path, errors);
}

}  // namespace coracle::api
