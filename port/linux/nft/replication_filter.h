// SPDX-License-Identifier: GPL-2.0-or-later
// The table "coracle_replication", which exists only on a node with replicas.
#pragma once

#include "port/block_devices.h"
#include "port/linux/nft/nft_session.h"

namespace coracle::port_linux {

class NftReplicationFilter final : public port::ReplicationFilter {
 public:
  explicit NftReplicationFilter(NftSession& session) : session_(session) {}
  Result<> apply(const std::vector<port::ReplicationLink>& links,
                 const std::string& pod_link) override;

 private:
  NftSession& session_;
  std::optional<std::vector<port::ReplicationLink>> applied_;
};

}  // namespace coracle::port_linux
