// SPDX-License-Identifier: GPL-2.0-or-later
// The arguments with which a PodActor is made. It hands each part the ones that this part uses.
#pragma once

#include "image/node/node_images.h"
#include "node/host/node_context.h"
#include "node/pod/boot_pacer.h"
#include "node/pod/pod_context.h"
#include "node/pod/pod_sandbox.h"
#include "node/pod/running_pods.h"
#include "node/pod/start_gate.h"
#include "storage/node/drivers/node_volumes.h"
#include "storage/node/local/local_storage.h"

namespace coracle::node {

struct PodDependencies {
  PodContext::Shared context;
  PodSandbox::Shared sandbox;
  StartGate& gate;
  BootPacer& boot_pacer;
  RunningPods& running;
  NodeImages& images;
  NodeVolumes& volumes;
  LocalStorage& storage;
};

}  // namespace coracle::node
