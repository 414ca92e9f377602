// SPDX-License-Identifier: GPL-2.0-or-later
// A job that works on the node's kept data, and asks the event loop about volumes as it goes.
#pragma once

#include "node/host/node_context.h"
#include "port/jobs.h"
#include "storage/api/volume_facts.h"
#include "storage/node/local/kept_store.h"

namespace coracle::node {

class KeptData;

class StateJob : public port::Job, protected VolumeFactsSource {
 protected:
  StateJob(const NodeContext& node, const KeptData& kept);

  VolumeFacts facts_of(const std::string& volume) final;
  bool has_other_volume(const std::string& directory) final;
  bool is_transfer_source(const std::string& id) final;
  std::optional<Mono> now() final;

  const KeptStore store_;

 private:
  const NodeContext& node_;  // These two are only for use on the loop.
  const KeptData& kept_;
};

}  // namespace coracle::node
