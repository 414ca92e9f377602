// SPDX-License-Identifier: GPL-2.0-or-later
// Writes what the control plane and the drivers' sidecars need to know of this node: its CSINode,
// the node IDs and topology labels on its Node, and status.volumesInUse.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/client.h"
#include "storage/node/csi/csi_plugin.h"
#include "storage/node/csi/csi_writer.h"

namespace coracle::node {

inline constexpr std::string_view kCsiNodeIds = "csi.volume.kubernetes.io/nodeid";

class CsiNodeReporter {
 public:
  // `owner` calls the two report methods.
  CsiNodeReporter(const NodeContext& node, port::TurnEnd& owner)
      : drivers_write_(make_csi_writer(node, owner)),
        volumes_write_(make_csi_writer(node, owner)) {}

  void report_drivers(const api::Object& own, const std::vector<const CsiPluginInfo*>& drivers);
  void report_volumes(const api::Object& own, const std::vector<std::string>& in_use);
  bool is_reporting_volumes() const { return volumes_write_.is_busy(); }

 private:
  bool write_csi_node(const api::Object& own, const std::vector<const CsiPluginInfo*>& drivers);

  api::Writer drivers_write_;
  api::Writer volumes_write_;
  std::string csi_node_;     // as last sent: a node may not watch it
  std::string cleared_for_;  // the last text for which all entries were removed
  bool has_just_sent_csi_node_ = false;
};

}  // namespace coracle::node
