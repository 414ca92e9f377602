// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/pod_standards.h"

#include <algorithm>
#include <optional>
#include <set>

#include "base/bytes.h"
#include "base/sort.h"

namespace coracle::apiserver {
namespace {

using Names = std::vector<std::string_view>;
using Test = bool (*)(json::Node container);

struct Subject {
  json::Node annotations;
  json::Node spec;
  uint32_t minor;  // of the version of the standards
};

template <class F>
void each_container(json::Node spec, F&& f) {
  for (std::string_view list : {"initContainers", "containers", "ephemeralContainers"}) {
    for (const json::Node container : spec[list])
      f(container);
  }
}

Names those(json::Node spec, Test test) {
  Names names;
  each_container(spec, [&](json::Node container) {
    if (test(container)) names.push_back(container["name"].string());
  });
  return names;
}

std::string quoted(const Names& names) {
  std::string text;
  for (std::string_view each : names)
    text += join({text.empty() ? "\"" : ", \"", each, "\""});
  return text;
}

std::string plural(std::string_view noun, const Names& names) {
  return join({noun, names.size() == 1 ? " " : "s ", quoted(names)});
}

// Kept sorted.
void add_once(Names& names, std::string_view name) {
  const auto at = std::lower_bound(names.begin(), names.end(), name);
  if (at == names.end() || *at != name) names.insert(at, name);
}

void extend(std::string& list, std::string_view item) {
  list += join({list.empty() ? "" : ", ", item});
}

// "pod and container "a"": who has set what may not be set.
std::string setters(bool pod, const Names& containers) {
  const std::string_view both = pod && !containers.empty() ? " and " : "";
  return join({pod ? "pod" : "", both,
               containers.empty() ? std::string() : plural("container", containers)});
}

void add(Violations& found, std::string_view reason, std::string detail) {
  found.push_back({reason, std::move(detail)});
}

json::Node context(json::Node of) {
  return of["securityContext"];
}

bool is_listed(std::string_view word, std::string_view words) {
  for (std::string_view each : split(words, ',')) {
    if (each == word) return true;
  }
  return false;
}

// --- baseline

// Of AppArmor and seccomp.
bool is_unconfined(json::Node of, std::string_view profile) {
  return context(of)[profile]["type"].string() == "Unconfined";
}

// Who has chosen a profile that is none; "" for nobody.
std::string unconfined(json::Node spec, std::string_view profile) {
  Names names;
  each_container(spec, [&](json::Node container) {
    if (is_unconfined(container, profile)) names.push_back(container["name"].string());
  });
  return setters(is_unconfined(spec, profile), names);
}

std::string annotation_text(json::Node annotation) {
  return join({annotation.key(), "=", json::write(annotation)});
}

void check_app_armor(const Subject& pod, Violations& found) {
  std::set<std::string> annotations;
  for (const json::Node each : pod.annotations) {
    const std::string_view value = each.string();
    if (each.key().starts_with("container.apparmor.security.beta.kubernetes.io/") &&
        !value.empty() && value != "runtime/default" && !value.starts_with("localhost/"))
      annotations.insert(annotation_text(each));
  }
  std::string who = unconfined(pod.spec, "appArmorProfile");
  Names values(annotations.begin(), annotations.end());
  if (!who.empty()) values.insert(values.begin(), "Unconfined");
  if (values.empty()) return;
  if (!annotations.empty())
    who += join({who.empty() ? "" : " and ", "annotation", annotations.size() == 1 ? "" : "s"});
  add(found, values.size() == 1 ? "forbidden AppArmor profile" : "forbidden AppArmor profiles",
      join({who, " must not set AppArmor profile type to ", quoted(values)}));
}

constexpr std::string_view kDefaultCapabilities =
    "AUDIT_WRITE,CHOWN,DAC_OVERRIDE,FOWNER,FSETID,KILL,MKNOD,NET_BIND_SERVICE,SETFCAP,SETGID,"
    "SETPCAP,SETUID,SYS_CHROOT";

// "container "a" must not include "X" in securityContext.capabilities.add", or nothing.
std::string added_capabilities(json::Node spec, std::string_view allowed) {
  Names names;
  Names added;
  each_container(spec, [&](json::Node container) {
    bool bad = false;
    for (const json::Node each : context(container)["capabilities"]["add"]) {
      if (is_listed(each.string(), allowed)) continue;
      add_once(added, each.string());
      bad = true;
    }
    if (bad) names.push_back(container["name"].string());
  });
  if (names.empty()) return {};
  return join({plural("container", names), " must not include ", quoted(added),
               " in securityContext.capabilities.add"});
}

void check_capabilities(const Subject& pod, Violations& found) {
  std::string detail = added_capabilities(pod.spec, kDefaultCapabilities);
  if (!detail.empty()) add(found, "non-default capabilities", std::move(detail));
}

void check_host_namespaces(const Subject& pod, Violations& found) {
  std::string detail;
  for (std::string_view name : {"hostNetwork", "hostPID", "hostIPC"}) {
    if (pod.spec[name].boolean()) extend(detail, join({name, "=true"}));
  }
  if (!detail.empty()) add(found, "host namespaces", std::move(detail));
}

void check_host_paths(const Subject& pod, Violations& found) {
  Names names;
  for (const json::Node volume : pod.spec["volumes"]) {
    if (volume["hostPath"]) names.push_back(volume["name"].string());
  }
  if (!names.empty()) add(found, "hostPath volumes", plural("volume", names));
}

void check_host_ports(const Subject& pod, Violations& found) {
  Names names;
  std::vector<int64_t> ports;
  each_container(pod.spec, [&](json::Node container) {
    const size_t before = ports.size();
    for (const json::Node port : container["ports"]) {
      if (port["hostPort"].integer() != 0) ports.push_back(port["hostPort"].integer());
    }
    if (ports.size() > before) names.push_back(container["name"].string());
  });
  if (names.empty()) return;
  sort(ports, [](int64_t a, int64_t b) {
    return std::to_string(a) < std::to_string(b);  // as upstream: they are texts
  });
  ports.erase(std::unique(ports.begin(), ports.end()), ports.end());
  std::string listed;
  for (int64_t port : ports)
    extend(listed, std::to_string(port));
  add(found, "hostPort",
      join({plural("container", names), names.size() == 1 ? " uses " : " use ",
            ports.size() == 1 ? "hostPort " : "hostPorts ", listed}));
}

// The node sends these requests from its own network namespace.
void check_probe_hosts(const Subject& pod, Violations& found) {
  Names names;
  Names hosts;
  each_container(pod.spec, [&](json::Node container) {
    const json::Node hooks = container["lifecycle"];
    for (const json::Node handler :
         {container["livenessProbe"], container["readinessProbe"], container["startupProbe"],
          hooks["postStart"], hooks["preStop"]}) {
      for (const std::string_view action : {"httpGet", "tcpSocket"}) {
        const std::string_view host = handler[action]["host"].string();
        if (host.empty()) continue;
        add_once(names, container["name"].string());
        add_once(hosts, host);
      }
    }
  });
  if (names.empty()) return;
  add(found, "probe or lifecycle host",
      join({plural("container", names), names.size() == 1 ? " uses " : " use ",
            plural("probe or lifecycle host", hosts)}));
}

void check_privileged(const Subject& pod, Violations& found) {
  const Names names = those(
      pod.spec, [](json::Node container) { return context(container)["privileged"].boolean(); });
  if (names.empty()) return;
  add(found, "privileged",
      join({plural("container", names), " must not set securityContext.privileged=true"}));
}

void check_proc_mount(const Subject& pod, Violations& found) {
  const Names names = those(pod.spec, [](json::Node container) {
    return context(container)["procMount"].string() == "Unmasked";
  });
  if (names.empty()) return;
  add(found, "procMount",
      join(
          {plural("container", names), " must not set securityContext.procMount to \"Unmasked\""}));
}

void check_seccomp_annotations(const Subject& pod, Violations& found) {
  std::set<std::string> forbidden;
  const auto check = [&](std::string_view key) {
    const json::Node annotation = pod.annotations[key];
    const std::string_view value = annotation.string();
    if (annotation && !is_listed(value, "runtime/default,docker/default") &&
        !value.starts_with("localhost/"))
      forbidden.insert(annotation_text(annotation));
  };
  check("seccomp.security.alpha.kubernetes.io/pod");
  each_container(pod.spec, [&](json::Node container) {
    check(join({"container.seccomp.security.alpha.kubernetes.io/", container["name"].string()}));
  });
  if (forbidden.empty()) return;
  std::string listed;
  for (const std::string& each : forbidden)
    extend(listed, each);
  add(found, "seccompProfile",
      join({"forbidden annotation", forbidden.size() == 1 ? " " : "s ", listed}));
}

bool check_seccomp_set(const Subject& pod, Violations& found) {
  const std::string who = unconfined(pod.spec, "seccompProfile");
  if (who.empty()) return false;
  add(found, "seccompProfile",
      join({who, " must not set securityContext.seccompProfile.type to \"Unconfined\""}));
  return true;
}

void check_seccomp(const Subject& pod, Violations& found) {
  if (pod.minor < 19) return check_seccomp_annotations(pod, found);
  check_seccomp_set(pod, found);
}

struct SafeSysctls {
  uint32_t since;
  std::string_view names;
};
constexpr SafeSysctls kSafeSysctls[] = {
    {0,
     "kernel.shm_rmid_forced,net.ipv4.ip_local_port_range,net.ipv4.ip_unprivileged_port_start,"
     "net.ipv4.ping_group_range,net.ipv4.tcp_syncookies"},
    {27, "net.ipv4.ip_local_reserved_ports"},
    {29,
     "net.ipv4.tcp_fin_timeout,net.ipv4.tcp_keepalive_intvl,net.ipv4.tcp_keepalive_probes,"
     "net.ipv4.tcp_keepalive_time"},
    {32, "net.ipv4.tcp_rmem,net.ipv4.tcp_wmem"},
};

void check_sysctls(const Subject& pod, Violations& found) {
  std::string detail;
  for (const json::Node sysctl : context(pod.spec)["sysctls"]) {
    const std::string_view name = sysctl["name"].string();
    const auto allows = [&](const SafeSysctls& safe) {
      return pod.minor >= safe.since && is_listed(name, safe.names);
    };
    if (std::ranges::none_of(kSafeSysctls, allows)) extend(detail, name);
  }
  if (!detail.empty()) add(found, "forbidden sysctls", std::move(detail));
}

void check_selinux(const Subject& pod, Violations& found) {
  Names types;
  bool user = false;
  bool role = false;
  const auto is_bad = [&](json::Node of) {
    const json::Node options = context(of)["seLinuxOptions"];
    const std::string_view type = options["type"].string();
    const bool typed = !type.empty() &&
                       !is_listed(type, "container_t,container_init_t,container_kvm_t") &&
                       (pod.minor < 31 || type != "container_engine_t");
    if (typed) add_once(types, type);
    const bool named = !options["user"].string().empty();
    const bool cast = !options["role"].string().empty();
    user |= named;
    role |= cast;
    return typed || named || cast;
  };
  const bool by_pod = is_bad(pod.spec);
  Names names;
  each_container(pod.spec, [&](json::Node container) {
    if (is_bad(container)) names.push_back(container["name"].string());
  });
  if (!by_pod && names.empty()) return;
  std::string what = types.empty() ? std::string() : plural("type", types);
  if (user) what += join({what.empty() ? "" : "; ", "user may not be set"});
  if (role) what += join({what.empty() ? "" : "; ", "role may not be set"});
  add(found, "seLinuxOptions",
      join({setters(by_pod, names), " set forbidden securityContext.seLinuxOptions: ", what}));
}

bool is_host_process(json::Node of) {
  return context(of)["windowsOptions"]["hostProcess"].boolean();
}

void check_host_process(const Subject& pod, Violations& found) {
  const std::string who = setters(is_host_process(pod.spec), those(pod.spec, is_host_process));
  if (who.empty()) return;
  add(found, "hostProcess",
      join({who, " must not set securityContext.windowsOptions.hostProcess=true"}));
}

// --- restricted

void check_escalation(const Subject& pod, Violations& found) {
  const Names names = those(pod.spec, [](json::Node container) {
    return context(container)["allowPrivilegeEscalation"].boolean(true);
  });
  if (names.empty()) return;
  add(found, "allowPrivilegeEscalation != false",
      join({plural("container", names),
            " must set securityContext.allowPrivilegeEscalation=false"}));
}

void check_dropped(const Subject& pod, Violations& found) {
  const Names keeping = those(pod.spec, [](json::Node container) {
    for (const json::Node each : context(container)["capabilities"]["drop"]) {
      if (each.string() == "ALL") return false;
    }
    return true;
  });
  std::string detail;
  if (!keeping.empty())
    detail = join(
        {plural("container", keeping), " must set securityContext.capabilities.drop=[\"ALL\"]"});
  const std::string added = added_capabilities(pod.spec, "NET_BIND_SERVICE");
  if (!added.empty()) detail += join({detail.empty() ? "" : "; ", added});
  if (!detail.empty()) add(found, "unrestricted capabilities", std::move(detail));
}

constexpr std::string_view kFreeVolumes =
    "configMap,csi,downwardAPI,emptyDir,ephemeral,image,persistentVolumeClaim,projected,secret";

void check_volumes(const Subject& pod, Violations& found) {
  Names names;
  Names types;
  for (const json::Node volume : pod.spec["volumes"]) {
    for (const json::Node source : volume) {
      if (source.key() == "name" || is_listed(source.key(), kFreeVolumes)) continue;
      names.push_back(volume["name"].string());
      add_once(types, source.key());
    }
  }
  if (names.empty()) return;
  add(found, "restricted volume types",
      join({plural("volume", names), names.size() == 1 ? " uses " : " use ",
            plural("restricted volume type", types)}));
}

bool says_root(json::Node of) {
  return !context(of)["runAsNonRoot"].boolean(true);
}

bool says_nothing(json::Node container) {
  return !context(container)["runAsNonRoot"];
}

void check_non_root(const Subject& pod, Violations& found) {
  constexpr std::string_view kReason = "runAsNonRoot != true";
  const json::Node spec = pod.spec;
  const Names bad = those(spec, says_root);
  if (says_root(spec) || !bad.empty())
    return add(
        found, kReason,
        join({setters(says_root(spec), bad), " must not set securityContext.runAsNonRoot=false"}));
  if (context(spec)["runAsNonRoot"].boolean()) return;
  const Names silent = those(spec, says_nothing);
  if (silent.empty()) return;
  add(found, kReason,
      join(
          {"pod or ", plural("container", silent), " must set securityContext.runAsNonRoot=true"}));
}

bool is_root_user(json::Node of) {
  const json::Node user = context(of)["runAsUser"];
  return user && user.integer() == 0;
}

void check_user(const Subject& pod, Violations& found) {
  const bool by_pod = is_root_user(pod.spec);
  const Names names = those(pod.spec, is_root_user);
  if (by_pod || !names.empty())
    add(found, "runAsUser=0", join({setters(by_pod, names), " must not set runAsUser=0"}));
}

void check_seccomp_said(const Subject& pod, Violations& found) {
  if (check_seccomp_set(pod, found)) return;
  if (context(pod.spec)["seccompProfile"]["type"]) return;
  const Names silent = those(
      pod.spec, [](json::Node container) { return !context(container)["seccompProfile"]["type"]; });
  if (silent.empty()) return;
  add(found, "seccompProfile",
      join({"pod or ", plural("container", silent),
            " must set securityContext.seccompProfile.type to \"RuntimeDefault\" or "
            "\"Localhost\""}));
}

enum class Exemption : uint8_t { kNone, kUserNamespace, kWindows };

bool is_exempt(const Subject& pod, Exemption exemption) {
  if (exemption == Exemption::kUserNamespace)
    return pod.minor >= 35 && !pod.spec["hostUsers"].boolean(true);
  return exemption == Exemption::kWindows && pod.minor >= 25 &&
         pod.spec["os"]["name"].string() == "windows";
}

struct Check {
  void (*run)(const Subject& pod, Violations& found);
  Standard standard;
  uint32_t since = 0;
  Exemption exemption = Exemption::kNone;
  // From this version on, the restricted standard has a stricter check in its place.
  std::optional<uint32_t> replaced_since = {};
};
constexpr Check kChecks[] = {
    {check_app_armor, Standard::kBaseline},
    {check_capabilities, Standard::kBaseline, 0, Exemption::kNone, 22},
    {check_host_namespaces, Standard::kBaseline},
    {check_host_paths, Standard::kBaseline, 0, Exemption::kNone, 0},
    {check_host_ports, Standard::kBaseline},
    {check_probe_hosts, Standard::kBaseline, 34},
    {check_privileged, Standard::kBaseline},
    {check_proc_mount, Standard::kBaseline, 0, Exemption::kUserNamespace, 35},
    {check_selinux, Standard::kBaseline},
    {check_seccomp, Standard::kBaseline, 0, Exemption::kNone, 19},
    {check_sysctls, Standard::kBaseline},
    {check_host_process, Standard::kBaseline},
    {check_escalation, Standard::kRestricted, 8, Exemption::kWindows},
    {check_dropped, Standard::kRestricted, 22, Exemption::kWindows},
    {check_proc_mount, Standard::kRestricted, 35},
    {check_volumes, Standard::kRestricted},
    {check_non_root, Standard::kRestricted, 0, Exemption::kUserNamespace},
    {check_user, Standard::kRestricted, 23, Exemption::kUserNamespace},
    {check_seccomp_said, Standard::kRestricted, 19, Exemption::kWindows},
};

}  // namespace

Violations violations_of(Standard standard, uint32_t minor, json::Node pod) {
  const Subject subject{pod["metadata"]["annotations"], pod["spec"], minor};
  Violations found;
  for (const Check& check : kChecks) {
    const bool is_replaced =
        standard == Standard::kRestricted && check.replaced_since && minor >= *check.replaced_since;
    if (check.standard <= standard && minor >= check.since && !is_replaced &&
        !is_exempt(subject, check.exemption))
      check.run(subject, found);
  }
  return found;
}

}  // namespace coracle::apiserver
