// SPDX-License-Identifier: GPL-2.0-or-later
// A job that works on the node's kept data, and asks the event loop about volumes as it goes.
#pragma once

#include "port/jobs.h"
#include "storage/api/volume_facts.h"
#include "storage/node/local/kept_store.h"

namespace coracle::node {

struct Surroundings;

class StateJob : public port::Job, protected VolumeFactsSource {
 protected:
  explicit StateJob(const Surroundings& node);

  VolumeFacts facts_of(const std::string& volume) final;
  bool has_other_volume(const std::string& directory) final;
  bool is_transfer_source(const std::string& id) final;
  std::optional<Mono> now() final;

  const KeptStore store_;

 private:
  const Surroundings& node_;  // only for use on the loop
};

}  // namespace coracle::node
