// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/stats/storage_stats.h"

#include <algorithm>

#include "api/quantity.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "node/eviction/volume_quota.h"
#include "storage/node/volumes/claims.h"

namespace coracle::nodeapi {

namespace {

constexpr Duration kStorageStatsLife = minutes(1);  // the kubelet's volumeStatsAggPeriod

uint32_t sum_of_containers(const node::PodActors& pods) {
  uint32_t sum = 0;
  for (const auto& [uid, actor] : pods) {
    for (const node::ContainerState& state : actor->record().containers) {
      if (state.run == node::RunState::kRunning) sum = crc32c(state.id(), crc32c(uid, sum));
    }
  }
  return sum;
}

}  // namespace

FileSystemStats file_system_stats(const port::Space& space) {
  return {space, space.total - std::min(space.available, space.total),
          space.inodes - std::min(space.inodes_free, space.inodes)};
}

const PodStorage* StorageStats::find(std::string_view uid) const {
  const auto found = known_.find(uid);
  return found == known_.end() ? nullptr : &found->second;
}

void StorageStats::refresh() {
  start_walk();
  add_driver_volumes();
}

// Their drivers measure them, each by itself, because one may hang.
void StorageStats::add_driver_volumes() {
  for (auto& [uid, storage] : known_) {
    const auto actor = pods_.find(uid);
    if (actor == pods_.end() || !actor->second->object() || volumes_.mounted(uid).empty()) continue;
    json::Tree pod_tree;
    const json::Node pod = actor->second->object()->parse(pod_tree);
    for (const json::Node volume : pod["spec"]["volumes"]) {
      json::Tree tree;
      const Result<node::VolumeSource> source =
          node::volume_source(around_.client.state(), pod, volume, tree);
      if (scope_ == Scope::kClaims && !node::is_claim(volume)) continue;
      if (const auto found = source ? volumes_.statistics(uid, source->name()) : std::nullopt)
        storage.volumes[std::string(volume["name"].string())] = {
            found->space, found->used_bytes, found->used_inodes,
            std::string(source->spec()["claimRef"]["name"].string())};
    }
  }
}

void StorageStats::start_walk() {
  const node::AgentPorts& ports = around_.ports;
  if (jobs_.is_pending() || health_.disk_blocks_callers()) return;
  const uint32_t sum = sum_of_containers(pods_);
  if (sum == containers_sum_ && ports.clock.now() < fresh_until_) return;
  const Result<port::Space> space = ports.disk.space(around_.options.data_directory);
  if (!space) return;
  containers_sum_ = sum;
  std::vector<node::FootprintPart> parts;
  for (const auto& [uid, actor] : pods_) {
    if (actor->object() && actor->record().phase == node::Phase::kRunning)
      add_pod(*actor, *space, parts);
  }
  if (parts.empty()) return on_footprints({});
  node::measure_footprints(around_, jobs_, std::move(parts), {this, &StorageStats::on_footprints});
}

// Each directory is counted as if it were a Pod of its own, which gives it its own inodes.
void StorageStats::add_pod(const node::PodActor& actor,
                           const port::Space& data_space,
                           std::vector<node::FootprintPart>& parts) {
  json::Tree tree;
  const json::Node pod = actor.object()->parse(tree);
  PodStorage& storage = measuring_[actor.record().uid];
  const auto walk = [&](const std::string& path, FileSystemStats& stats) {
    parts.push_back({std::to_string(walked_.size()), {}, path});
    walked_.push_back(&stats);
  };
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (node::is_claim(volume)) add_claim(pod, volume, storage, parts);
  }
  if (scope_ == Scope::kClaims) return;
  std::vector<node::FootprintPart> own;
  node::add_parts(around_, actor.record(), pod, own);
  for (const node::FootprintPart& part : own) {
    PodStorage::ByName& among = part.among == &node::Footprint::volumes     ? storage.volumes
                                : part.path.ends_with("/logs/" + part.name) ? storage.logs
                                                                            : storage.roots;
    walk(part.path, among.try_emplace(part.name, FileSystemStats{data_space}).first->second);
  }
}

// As the kubelet does for a local volume, it reports the file system that holds the directory.
// With a quota, the claim's capacity is the total, and the directory is walked.
void StorageStats::add_claim(json::Node pod,
                             json::Node volume,
                             PodStorage& storage,
                             std::vector<node::FootprintPart>& parts) {
  const api::State& state = around_.client.state();
  json::Tree tree;
  const Result<json::Node> bound = node::claimed_volume(state, pod, volume, tree);
  if (!bound || (*bound)["spec"]["csi"]) return;
  const std::string name(volume["name"].string());
  FileSystemStats& stats = storage.volumes[name];
  stats.claim = (*bound)["spec"]["claimRef"]["name"].string();
  if (node::is_limited_by_quota(pod, volume, *bound)) {
    const api::ObjectRef claim =
        state.get(api::kPersistentVolumeClaim, pod["metadata"]["namespace"].string(), stats.claim);
    const std::string_view capacity =
        claim ? api::skim(claim->text(), {"status", "capacity", "storage"}) : "";
    const int64_t quota = api::quantity_value(capacity).value_or(0);
    stats.space.total = static_cast<uint64_t>(std::max<int64_t>(quota, 0));
  }
  parts.push_back({std::to_string(walked_.size()),
                   {},
                   {},
                   &node::Footprint::containers,
                   json::write(*bound),
                   stats.space.total > 0});
  walked_.push_back(&stats);
}

void StorageStats::on_footprints(const node::Footprints& footprints) {
  for (const auto& [number, footprint] : footprints) {
    FileSystemStats& stats = *walked_[static_cast<size_t>(parse_unsigned(number).value_or(0))];
    if (!stats.claim.empty()) {
      const uint64_t quota = stats.space.total;
      FileSystemStats whole = file_system_stats(footprint.space.value_or(port::Space()));
      whole.claim = stats.claim;
      stats = std::move(whole);
      if (quota == 0 || !footprint.space) continue;
      stats.space.total = quota;
      stats.used_bytes = stats.used_inodes = 0;
    }
    stats.used_bytes += footprint.total();
    stats.used_inodes += footprint.files;
    port::Space& space = stats.space;
    space.available =
        std::min(space.available, space.total - std::min(stats.used_bytes, space.total));
  }
  walked_ = {};
  for (auto& [uid, storage] : measuring_)  // A claim whose directory is missing is left out.
    std::erase_if(storage.volumes, [](const auto& each) { return each.second.space.total == 0; });
  known_ = std::exchange(measuring_, {});
  fresh_until_ = around_.ports.clock.now() + kStorageStatsLife;
}

}  // namespace coracle::nodeapi
