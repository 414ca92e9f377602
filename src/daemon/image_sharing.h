// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <memory>
#include <string>

#include "node/agent.h"
#include "nodeapi/image_handler.h"
#include "port/linux/machine.h"

namespace coracle::daemon {

// `ca_pem` and `certificate` outlive the site.
inline std::unique_ptr<nodeapi::ImageHandler> make_image_handler(
    port_linux::Machine& machine,
    api::Client& client,
    node::Agent& agent,
    const std::string& node_name,
    const std::string& ca_pem,
    const pki::KeyAndCertificate& certificate) {
  return std::make_unique<nodeapi::ImageHandler>(nodeapi::ImageHandler::Context{
      client,
      {machine.clock(), machine.disk(), machine.random(), machine.queues()},
      machine.host_network(),
      agent.images(),
      node_name,
      ca_pem,
      certificate});
}

}  // namespace coracle::daemon
