// SPDX-License-Identifier: GPL-2.0-or-later
// Ends pods that use more storage than they may, and pods of a node that is short of something:
// first what nobody uses goes (kept data, images, logs of ended pods), then one pod at a look
// (upstream pkg/kubelet/eviction/eviction_manager.go). Looks are at Lease ticks; storage is walked
// only when a pod has a limit on it or the node is short of it.
#pragma once

#include <string>
#include <vector>

#include "image/node/node_images.h"
#include "node/api/pressure.h"
#include "node/eviction/footprint.h"
#include "node/host/node_context.h"
#include "node/host/node_events.h"
#include "node/pod/node_health.h"
#include "node/pod/pod_actor.h"
#include "node/pod/pod_table.h"
#include "storage/node/local/kept_data.h"

namespace coracle::node {

class Evictor final {
 public:
  Evictor(NodeContext& around,
          const NodeHealth& health,
          const PodTable& pods,
          NodeImages& images,
          KeptData& kept,
          NodeEvents& events)
      : around_(around),
        health_(health),
        images_(images),
        kept_(kept),
        pods_(pods.all()),
        events_(events) {}

  void look();
  const Pressure& pressure() const { return pressure_; }
  // Why a new pod is not let in while the node is short of something; empty: it is.
  std::string refusal(json::Node pod) const;

 private:
  void on_footprints(const Footprints& footprints);
  Supplies supplies() const;
  std::vector<Shortage> find_shortages() const;
  void walk();
  bool remove_logs_of_ended_pods(const Shortage& shortage, const Footprints& footprints);
  void evict(const Shortage& shortage, const Footprints& footprints);
  uint64_t usage_of(const Shortage& shortage,
                    const PodRecord& record,
                    const Footprint& footprint) const;
  std::string message(const Shortage& shortage,
                      const PodActor& pod,
                      const Footprint& footprint) const;
  uint64_t container_usage(const Shortage& shortage,
                           const PodRecord& record,
                           const ContainerState& state,
                           const Footprint& footprint) const;

  NodeContext& around_;
  const NodeHealth& health_;
  NodeImages& images_;
  KeptData& kept_;
  const PodActors& pods_;
  NodeEvents& events_;
  Pressure pressure_;
  std::vector<Shortage> short_of_;
  std::string_view told_;  // what the node's event named last
  Mono walk_not_before_;
  Mono walk_began_;
  bool is_walk_outdated_ = false;  // it began before the shortage, or during an eviction
  port::JobHandle jobs_;
};

}  // namespace coracle::node
