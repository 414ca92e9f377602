// SPDX-License-Identifier: GPL-2.0-or-later
// Turns a ContainerConfig into an OCI bundle on disk, and into the request to the Pod's shim. It
// runs in a job, and syncs nothing.
#pragma once

#include <memory>

#include "node/runtime/container_config.h"
#include "node/runtime/runtime.h"
#include "port/runtime.h"
#include "port/sandbox.h"

namespace coracle::node {

struct ShimFacts {
  int64_t pid = 0;
  int64_t first_pid = 0;                // see port::Sandbox
  std::shared_ptr<port::Runtime> crun;  // If it is null, crun has every feature.
};

struct PreparedBundle {
  port::ContainerStart start;
  PreparedContainer container;
};

Result<PreparedBundle> prepare_bundle(const ContainerConfig& config, const ShimFacts& shim);

}  // namespace coracle::node
