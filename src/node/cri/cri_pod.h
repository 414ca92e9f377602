// SPDX-License-Identifier: GPL-2.0-or-later
// The steps of a Pod's actor that differ with a CRI runtime, which is around.options.cri.
#pragma once

#include "node/pod/pod_jobs.h"
#include "node/runtime/container_start.h"

namespace coracle::node {

// Before Sandboxes::create(): writes the request, and the address for the CNI plugin.
Result<> prepare_cri_sandbox(Surroundings& around,
                             json::Node pod,
                             const PodRecord& record,
                             const port::SandboxOptions& options);

// In place of an OCI bundle. The error's message is that of CreateContainerConfigError.
Result<PreparedContainer> prepare_cri_container(const StartContext& context);

// With each report of a container: takes its ID, and finds its control group and writable layer.
void locate_cri_container(Surroundings& around,
                          PodJobs& jobs,
                          const PodRecord& record,
                          ContainerState& state);

// The runtime removes the control group before the agent could read it.
bool was_oom_killed_in_cri(const Surroundings& around,
                           const std::string& uid,
                           const std::string& id);

bool is_cri_down(const Surroundings& around);

}  // namespace coracle::node
