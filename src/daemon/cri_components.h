// SPDX-License-Identifier: GPL-2.0-or-later
// The parts that a node has only with container-runtime-endpoint.
#pragma once

#include "config/config.h"
#include "node/cri/cri_images.h"
#include "node/cri/cri_runtime.h"
#include "port/jobs.h"
#include "port/linux/machine.h"
#include "port/linux/sandbox/host_namespaces.h"

namespace coracle::daemon {

struct CriComponents {
  CriComponents(port_linux::Machine& machine,
                const Config& config,
                const std::string& socket,
                port::JobQueue& job_queue)
      : host(machine.network()),
        runtime({machine.clock(), machine.disk(), machine.network(), host, machine.queues()},
                socket,
                config.run_dir),
        images(runtime.ports(), runtime.client(), job_queue, config.data_dir) {}

  port_linux::RealHostNamespaces host;
  node::CriRuntime runtime;
  node::CriImages images;
};

}  // namespace coracle::daemon
