// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/cri/cri_pod.h"

#include <algorithm>

#include "api/pod/runtime_handler.h"
#include "node/api/spec.h"
#include "node/api/sysctls.h"
#include "node/cri/cri_messages.h"

namespace coracle::node {

namespace {

grpc::Writer linux_sandbox_config(json::Node pod, const std::string& cgroup_path) {
  const json::Node security = pod["spec"]["securityContext"];
  grpc::Writer context;
  context.message(cri::SandboxSecurityContext::kNamespaceOptions, namespace_options(pod, {}));
  if (security["seLinuxOptions"])
    context.message(cri::SandboxSecurityContext::kSelinuxOptions,
                    selinux_options(security["seLinuxOptions"]));
  context.flag(cri::SandboxSecurityContext::kPrivileged,
               std::ranges::any_of(containers_of(pod), [](const ContainerSpec& container) {
                 return container.node["securityContext"]["privileged"].boolean();
               }));
  context.message(cri::SandboxSecurityContext::kSeccomp,
                  {});  // seccomp: RuntimeDefault, as the kubelet
  grpc::Writer config;
  config.text(cri::LinuxPodSandboxConfig::kCgroupParent, cgroup_path)
      .message(cri::LinuxPodSandboxConfig::kSecurityContext, context);
  if (!pod["spec"]["hostNetwork"].boolean()) {  // as the shim sets them; the Pod's own win
    config.entry(cri::LinuxPodSandboxConfig::kSysctls, "net.ipv4.ip_unprivileged_port_start", "0");
    config.entry(cri::LinuxPodSandboxConfig::kSysctls, "net.ipv4.ping_group_range", "0 2147483647");
  }
  for (const json::Node sysctl : security["sysctls"])
    config.entry(cri::LinuxPodSandboxConfig::kSysctls, dotted_sysctl(sysctl["name"].string()),
                 sysctl["value"].string());
  return config;
}

}  // namespace

grpc::Writer sandbox_request(const SandboxConfig& sandbox, std::string_view run_directory) {
  const json::Node pod = sandbox.pod;
  const PodRecord& record = sandbox.record;
  grpc::Writer config;
  config.message(cri::PodSandboxConfig::kMetadata,
                 grpc::Writer()
                     .text(cri::PodSandboxMetadata::kName, record.name)
                     .text(cri::PodSandboxMetadata::kUid, record.uid)
                     .text(cri::PodSandboxMetadata::kNamespace, record.ns));
  if (!pod["spec"]["hostNetwork"].boolean())
    config.text(cri::PodSandboxConfig::kHostname, sandbox.hostname);
  config.text(cri::PodSandboxConfig::kLogDirectory, sandbox.directories.data + "/logs");
  // Of two entries with one key the last counts, so the Pod's labels cannot replace ours.
  for (const json::Node label : pod["metadata"]["labels"])
    config.entry(cri::PodSandboxConfig::kLabels, label.key(), label.string());
  add_pod_labels(config, cri::PodSandboxConfig::kLabels, record, run_directory);
  config.entry(cri::PodSandboxConfig::kLabels, kPodIpLabel,
               sandbox.addresses.empty() ? "" : sandbox.addresses.front().address.address.text());
  for (const json::Node annotation : pod["metadata"]["annotations"])
    config.entry(cri::PodSandboxConfig::kAnnotations, annotation.key(), annotation.string());
  config.message(cri::PodSandboxConfig::kLinux, linux_sandbox_config(pod, sandbox.cgroup_path));
  grpc::Writer request;
  request.message(cri::RunPodSandboxRequest::kConfig, config);
  if (pod["spec"]["runtimeClassName"])
    request.text(cri::RunPodSandboxRequest::kRuntimeHandler,
                 pod["metadata"]["annotations"][api::kRuntimeHandler].string());
  return request;
}

}  // namespace coracle::node
