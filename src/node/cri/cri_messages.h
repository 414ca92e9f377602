// SPDX-License-Identifier: GPL-2.0-or-later
// The CRI messages that the configurations of a sandbox and of a container share.
#pragma once

#include "grpc/proto.h"
#include "json/tree.h"
#include "node/api/record.h"
#include "node/cri/cri_client.h"

namespace coracle::node {

// `target_id`: the container whose processes an ephemeral container shall see, or empty.
inline grpc::Writer namespace_options(json::Node pod, std::string_view target_id) {
  enum Mode : uint8_t { kOfPod, kOfContainer, kOfNode, kOfTarget };
  const json::Node spec = pod["spec"];
  Mode processes = target_id.empty() ? kOfContainer : kOfTarget;
  if (spec["shareProcessNamespace"].boolean()) processes = kOfPod;
  if (spec["hostPID"].boolean()) processes = kOfNode;
  grpc::Writer options;
  options.number(cri::NamespaceOption::kNetwork, spec["hostNetwork"].boolean() ? kOfNode : kOfPod)
      .number(cri::NamespaceOption::kPid, processes);
  options.number(cri::NamespaceOption::kIpc, spec["hostIPC"].boolean() ? kOfNode : kOfPod);
  if (processes == kOfTarget) options.text(cri::NamespaceOption::kTargetId, target_id);
  return options;
}

inline grpc::Writer selinux_options(json::Node options) {
  grpc::Writer out;
  out.text(cri::SelinuxOption::kUser, options["user"].string())
      .text(cri::SelinuxOption::kRole, options["role"].string());
  return out.text(cri::SelinuxOption::kType, options["type"].string())
      .text(cri::SelinuxOption::kLevel, options["level"].string());
}

// The kubelet's labels, by which crictl and log collectors find a Pod, and kOwnerLabel.
inline void add_pod_labels(grpc::Writer& config,
                           uint32_t field,
                           const PodRecord& record,
                           std::string_view run_directory) {
  config.entry(field, "io.kubernetes.pod.name", record.name);
  config.entry(field, "io.kubernetes.pod.namespace", record.ns);
  config.entry(field, kPodUidLabel, record.uid).entry(field, kOwnerLabel, run_directory);
}

}  // namespace coracle::node
