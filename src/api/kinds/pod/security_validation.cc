// SPDX-License-Identifier: GPL-2.0-or-later
// Security contexts (kubernetes pkg/apis/core/validation, ValidateSecurityContext).
#include "api/kinds/checks.h"
#include "api/kinds/pod/pod_validation.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr size_t kSysctlBytesMax = 253;
constexpr size_t kAppArmorNameBytesMax = 4095;

void check_localhost_profile(json::Node name, std::string_view path, Errors& errors) {
  if (!name) return errors.required(path, "must be set when seccomp type is Localhost");
  if (name.string().starts_with('/')) errors.invalid(path, name, "must be a relative path");
  if (join({"/", name.string(), "/"}).find("/../") != std::string::npos)
    errors.invalid(path, name, "must not contain '..'");
}

void check_app_armor(json::Node profile, std::string_view path, Errors& errors) {
  const json::Node name = profile["localhostProfile"];
  const std::string at = field(path, "appArmorProfile.localhostProfile");
  if (profile["type"].string() != "Localhost") {
    if (name) errors.invalid(at, name, "can only be set when AppArmor type is Localhost");
  } else if (name.string().empty()) {
    errors.required(at, "must be set when AppArmor type is Localhost");
  } else if (trim(name.string()) != name.string()) {
    errors.invalid(at, name, "must not be padded with whitespace");
  } else if (name.string().size() > kAppArmorNameBytesMax) {
    errors.too_long(at, kAppArmorNameBytesMax);
  }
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
  if (context["appArmorProfile"]) check_app_armor(context["appArmorProfile"], path, errors);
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
  check_profiles(context, path, errors);
  check_sysctls(context["sysctls"], field(path, "sysctls"), errors);
}

void check_container_security(json::Node context,
                              std::string_view path,
                              const PodRules& rules,
                              Errors& errors) {
  const json::Node escalation = context["allowPrivilegeEscalation"];
  if (escalation && !escalation.boolean() && context["privileged"].boolean())
    errors.invalid(path, context,
                   "cannot set `allowPrivilegeEscalation` to false and `privileged` to true");
  const json::Node proc = context["procMount"];
  if (proc.string() == "Unmasked" && rules.host_users)
    errors.invalid(field(path, "procMount"), proc, "`hostUsers` must be false to use `Unmasked`");
  check_profiles(context, path, errors);
}

void apply_app_armor_annotations(json::Node pod) {
  constexpr std::string_view kPrefix = "container.apparmor.security.beta.kubernetes.io/";
  constexpr std::string_view kLocalhost = "localhost/";
  for (const json::Node annotation : pod["metadata"]["annotations"]) {
    const std::string_view value = annotation.string();
    if (!annotation.key().starts_with(kPrefix) || value.empty()) continue;
    for (const std::string_view list : {"initContainers", "containers"}) {
      for (const json::Node container : pod["spec"][list]) {
        if (container["name"].string() != annotation.key().substr(kPrefix.size()) ||
            container["securityContext"]["appArmorProfile"])
          continue;
        // Validation refuses any other value as an unknown type.
        const json::Node profile = container.object("securityContext").object("appArmorProfile");
        profile.set("type", value == "runtime/default"      ? "RuntimeDefault"
                            : value == "unconfined"         ? "Unconfined"
                            : value.starts_with(kLocalhost) ? "Localhost"
                                                            : value);
        if (value.starts_with(kLocalhost))
          profile.set("localhostProfile", value.substr(kLocalhost.size()));
      }
    }
  }
}

}  // namespace coracle::api
