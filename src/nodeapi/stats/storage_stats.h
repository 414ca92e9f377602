// SPDX-License-Identifier: GPL-2.0-or-later
// What Pods use of the disk. Walking directories is slow, so a scrape gets the last result and
// starts another walk if that is a minute old or the containers have
// changed. Without scrapes nothing is walked.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "node/agent.h"

namespace coracle::nodeapi {

struct FileSystemStats {
  port::Space space;  // of the file system; with a quota, of the claim
  uint64_t used_bytes = 0;
  uint64_t used_inodes = 0;
  std::string claim = {};  // of a volume that is one
};

struct PodStorage {
  using ByName = std::map<std::string, FileSystemStats, std::less<>>;
  ByName roots;  // the writable layers of containers
  ByName logs;
  ByName volumes;
};

// The whole of a file system.
FileSystemStats file_system_stats(const port::Space& space);

class StorageStats final {
 public:
  enum class Scope : uint8_t { kClaims, kAll };

  StorageStats(const node::Agent& agent, Scope scope)
      : around_(agent.context()),
        health_(agent.health()),
        volumes_(agent.volumes()),
        pods_(agent.actors()),
        scope_(scope) {}

  void refresh();
  const PodStorage* find(std::string_view uid) const;  // null: not measured yet

 private:
  using Pods = std::map<std::string, PodStorage, std::less<>>;  // by UID

  void start_walk();
  void add_driver_volumes();
  void add_pod(const node::PodActor& actor,
               const port::Space& data_space,
               std::vector<node::FootprintPart>& parts);
  void add_claim(json::Node pod,
                 json::Node volume,
                 PodStorage& storage,
                 std::vector<node::FootprintPart>& parts);
  void on_footprints(const node::Footprints& footprints);

  const node::NodeContext& around_;
  const node::NodeHealth& health_;
  const node::NodeVolumes& volumes_;
  const node::PodActors& pods_;
  const Scope scope_;
  Pods known_;
  Pods measuring_;
  std::vector<FileSystemStats*> walked_;  // into measuring_, by the number of a part
  uint32_t containers_sum_ = 0;
  Mono fresh_until_;
  port::JobHandle jobs_;
};

}  // namespace coracle::nodeapi
