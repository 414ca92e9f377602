// SPDX-License-Identifier: GPL-2.0-or-later
// The requests to a driver for one mount, from the API's objects (upstream pkg/volume/csi).
#pragma once

#include "storage/api/csi.h"
#include "storage/node/csi/csi_plugin.h"
#include "storage/node/drivers/volume_driver.h"

namespace coracle::node {

// All arguments are borrowed.
class CsiRequests {
 public:
  CsiRequests(const api::State& state,
              const VolumeMount& mount,
              const MountRequest& request,
              const CsiPluginInfo& plugin);

  Result<> check_lifecycle_mode() const;
  // Succeeds once the controller has attached the volume, and knows that this node uses it.
  Result<> read_attachment(std::string_view node_name);

  bool needs_staging() const;
  bool needs_republish() const { return driver_["requiresRepublish"].boolean(); }
  bool needs_fs_group() const;  // The node applies it, and not the driver.
  Result<grpc::Writer> stage() const;
  Result<grpc::Writer> publish() const;
  Result<grpc::Writer> expand(int64_t bytes) const;

 private:
  grpc::Writer capability() const;
  int64_t access_mode() const;
  Result<> add_secret(std::string_view reference, uint32_t field, grpc::Writer& out) const;
  Result<> add_tokens(grpc::Writer& out) const;

  const api::State& state_;
  const VolumeMount& mount_;
  const MountRequest& request_;
  const CsiPluginInfo& plugin_;
  const json::Node spec_ = request_.source.spec();
  json::Tree driver_tree_;
  json::Node driver_;  // the spec of the CSIDriver, if there is one
  json::Tree attachment_tree_;
  json::Node publish_context_;
};

}  // namespace coracle::node
