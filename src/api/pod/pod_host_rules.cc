// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/pod_host_rules.h"

#include <algorithm>
#include <string>

#include "base/bytes.h"
#include "json/query.h"

namespace coracle::api {
namespace {

// Where a kind keeps its Pod spec; empty if it has none.
std::string_view pod_spec_path(const Kind& kind) {
  if (&kind == &kPod) return "spec";
  if (&kind == &kPodTemplate) return "template.spec";
  if (&kind == &kCronJob) return "spec.jobTemplate.spec.template.spec";
  const bool has_template = &kind == &kDeployment || &kind == &kReplicaSet || &kind == &kJob ||
                            &kind == &kDaemonSet || &kind == &kStatefulSet ||
                            &kind == &kReplicationController;
  return has_template ? "spec.template.spec" : "";
}

// The field of the Pod spec that puts this sysctl in a namespace of the host; empty if none does.
std::string_view host_field(json::Node spec, json::Node sysctl) {
  constexpr std::string_view kIpcSysctls =
      "kernel.sem,kernel.shm,kernel.shmall,kernel.shmmax,kernel.shmmni,kernel.shm_rmid_forced,"
      "kernel.msg,kernel.msgmax,kernel.msgmnb,kernel.msgmni";
  std::string name(sysctl["name"].string());
  std::ranges::replace(name, '/', '.');
  if (spec["hostNetwork"].boolean() && name.starts_with("net.")) return "hostNetwork";
  const bool is_ipc = has_word(kIpcSysctls, ',', name) || name.starts_with("fs.mqueue.");
  return spec["hostIPC"].boolean() && is_ipc ? "hostIPC" : "";
}

}  // namespace

void check_host_sysctls(const Kind& kind, json::Node object, json::Node old, Errors& errors) {
  const std::string_view path = pod_spec_path(kind);
  if (path.empty()) return;
  const json::Node old_spec = at_path(old, path);
  for (const json::Node sysctl : old_spec["securityContext"]["sysctls"]) {
    if (!host_field(old_spec, sysctl).empty()) return;
  }
  const json::Node spec = at_path(object, path);
  size_t index = 0;
  for (const json::Node sysctl : spec["securityContext"]["sysctls"]) {
    if (const std::string_view shared = host_field(spec, sysctl); !shared.empty()) {
      errors.invalid(join({path, ".securityContext.sysctls[", std::to_string(index), "].name"}),
                     sysctl["name"], join({"may not be specified when '", shared, "' is true"}));
    }
    ++index;
  }
}

void check_mirror_annotation(json::Node pod, json::Node old, Errors& errors) {
  constexpr std::string_view kKey = "kubernetes.io/config.mirror";
  constexpr std::string_view kPath = "metadata.annotations[kubernetes.io/config.mirror]";
  const json::Node now = pod["metadata"]["annotations"][kKey];
  const json::Node before = old["metadata"]["annotations"][kKey];
  if (!old) {
    if (now && pod["spec"]["nodeName"].string().empty())
      errors.invalid(kPath, now, "must set spec.nodeName if mirror pod annotation is set");
    if (now && pod["spec"]["resourceClaims"].size() > 0)
      errors.forbidden("spec.resourceClaims", "static pods do not support resource claims");
  } else if (before && !json::equal(now, before)) {
    errors.forbidden(kPath, "may not remove or update mirror pod annotation");
  } else if (now && !before) {
    errors.forbidden(kPath, "may not add mirror pod annotation");
  }
}

}  // namespace coracle::api
