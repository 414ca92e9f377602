// SPDX-License-Identifier: GPL-2.0-or-later
// What the parts of a VolumeHandler share: the node that they run on.
#pragma once

#include <string>

#include "api/pod/volume_transfer.h"
#include "node/host/node_context.h"
#include "pki/certificate.h"
#include "port/host_network.h"
#include "storage/node/drivers/node_volumes.h"
#include "storage/node/local/kept_data.h"

namespace coracle::nodeapi {

inline constexpr const char* kWaitingForPods = "waiting for the claim's Pods to end";

// A PersistentVolume as this node sees it.
struct VolumeView {
  api::ObjectRef object;  // null if there is none
  api::VolumeTransfer transfer;
  std::string_view unsupported_type;
  bool is_served_here = false;
  bool is_node_ready = false;
  bool is_movable = false;
  bool is_locked = false;
  bool is_held_by_budget = false;  // api::kTransferObstacle
  bool is_released = false;        // Its directory may be being removed.
};

struct VolumeHost {
  node::NodeContext& node;
  node::NodeVolumes& volumes;
  node::KeptData& kept;
  port::HostNetwork& network;
  const std::string& ca_pem;  // These two may be renewed in place.
  const pki::KeyAndCertificate& certificate;

  const std::string& name() const { return node.options.node_name; }
  Mono now() const { return node.ports.clock.now(); }
  VolumeView view(std::string_view volume) const;
  std::string storage_path(std::string_view volume) const;  // in the data directory
  bool is_in_use(const std::string& volume) const;
};

}  // namespace coracle::nodeapi
