// SPDX-License-Identifier: GPL-2.0-or-later
// windowsOptions have no effect on Linux, but must be valid (kubernetes pkg/apis/core/validation,
// validateWindowsSecurityContextOptions and validateWindowsHostProcessPod).
#include <algorithm>

#include "api/kinds/checks.h"
#include "api/kinds/pod/pod_validation.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr size_t kCredentialSpecBytesMax = size_t{64} * 1024;
constexpr size_t kDomainBytesMax = 255;
constexpr size_t kUserBytesMax = 104;

// Of USER or DOMAIN\USER; empty if there is none.
std::string_view user_name_problem(std::string_view name) {
  if (name.empty()) return "runAsUserName cannot be an empty string";
  if (std::ranges::any_of(name, [](unsigned char c) { return c < 0x20 || c == 0x7f; }))
    return "runAsUserName cannot contain control characters";
  if (std::ranges::count(name, '\\') > 1)
    return "runAsUserName cannot contain more than one backslash";
  const size_t backslash = name.find('\\');
  if (backslash != std::string_view::npos && backslash > kDomainBytesMax)
    return "runAsUserName's Domain length must be under 256 characters";
  const std::string_view user = name.substr(backslash + 1);
  if (user.empty()) return "runAsUserName's User cannot be empty";
  if (user.size() > kUserBytesMax)
    return "runAsUserName's User length must not be longer than 104 characters";
  if (user.find_first_not_of(". ") == std::string_view::npos)
    return "runAsUserName's User cannot contain only periods or spaces";
  if (user.find_first_of("\"/:;|=,+*?<>@[]") != std::string_view::npos)
    return R"(runAsUserName's User cannot contain the following characters: "/\:;|=,+*?<>@[])";
  return {};
}

void check_options(json::Node spec, json::Node options, std::string_view owner, Errors& errors) {
  const std::string path = field(owner, "securityContext.windowsOptions");
  if (spec["os"]["name"].string() == "linux")
    errors.forbidden(path, "windows options cannot be set for a linux pod");
  if (const json::Node name = options["gmsaCredentialSpecName"])
    check_subdomain_name(name, field(path, "gmsaCredentialSpecName"), errors);
  if (const json::Node credentials = options["gmsaCredentialSpec"]) {
    const std::string at = field(path, "gmsaCredentialSpec");
    if (credentials.string().empty())
      errors.invalid(at, credentials, "gmsaCredentialSpec cannot be an empty string");
    if (credentials.string().size() > kCredentialSpecBytesMax)
      errors.invalid(at, credentials, "gmsaCredentialSpec size must be under 64 KiB");
  }
  if (const json::Node user = options["runAsUserName"]) {
    const std::string_view problem = user_name_problem(user.string());
    if (!problem.empty()) errors.invalid(field(path, "runAsUserName"), user, problem);
  }
}

}  // namespace

void check_windows_options(json::Node spec, std::string_view path, Errors& errors) {
  const json::Node of_pod = spec["securityContext"]["windowsOptions"];
  if (of_pod) check_options(spec, of_pod, path, errors);
  size_t containers = 0;
  size_t host_processes = 0;
  for (const std::string_view list : {"initContainers", "containers", "ephemeralContainers"}) {
    size_t index = 0;
    for (const json::Node container : spec[list]) {
      const json::Node options = container["securityContext"]["windowsOptions"];
      const json::Node own = options["hostProcess"];
      ++containers;
      ++index;
      host_processes += own.boolean(of_pod["hostProcess"].boolean()) ? 1u : 0u;
      if (!options) continue;
      const std::string at = item(field(path, list), index - 1);
      check_options(spec, options, at, errors);
      if (own && own.boolean() != of_pod["hostProcess"].boolean(own.boolean()))
        errors.invalid(field(at, "securityContext.windowsOptions.hostProcess"), own,
                       "pod hostProcess value must be identical if both are specified");
    }
  }
  if (host_processes == 0) return;
  if (host_processes != containers)
    errors.invalid(path, "",
                   "If pod contains any hostProcess containers then all containers must be "
                   "HostProcess containers");
  if (!spec["hostNetwork"].boolean())
    errors.invalid(field(path, "hostNetwork"), "false",
                   "hostNetwork must be true if pod contains any hostProcess containers");
}

}  // namespace coracle::api
