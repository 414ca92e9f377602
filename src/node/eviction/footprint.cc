// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/eviction/footprint.h"

#include <algorithm>
#include <set>

#include "api/quantity.h"
#include "base/bytes.h"
#include "node/api/container_paths.h"
#include "node/api/spec.h"
#include "storage/node/volumes/projection.h"
#include "storage/node/volumes/volume_directory.h"
#include "storage/node/volumes/volumes.h"

namespace coracle::node {

namespace {

constexpr size_t kDepthMax = 64;
constexpr std::string_view kResource = "ephemeral-storage";

struct Count {
  uint64_t bytes = 0;
  uint64_t files = 0;
  std::set<uint64_t> linked;  // inodes with several names that were counted
};

// What vanishes meanwhile counts nothing.
void count(port::Tree& tree, const std::string& path, size_t depth, Count& sum) {
  const Result<port::FileStat> found = tree.stat(path);
  if (!found) return;
  const bool is_directory = found->type == port::FileType::kDirectory;
  if (!is_directory && found->links > 1 && !sum.linked.insert(found->inode).second) return;
  ++sum.files;
  sum.bytes += found->allocated;
  if (!is_directory || depth >= kDepthMax) return;
  const Result<std::vector<std::string>> names = tree.list(path);
  for (const std::string& name : names ? *names : std::vector<std::string>())
    count(tree, join({path, "/", name}), depth + 1, sum);
}

bool is_on_disk(json::Node volume) {
  return volume["emptyDir"] && volume["emptyDir"]["medium"].string() != "Memory";
}

uint64_t bytes_of(std::string_view quantity) {
  return static_cast<uint64_t>(std::max<int64_t>(api::quantity_value(quantity).value_or(0), 0));
}

}  // namespace

void add_parts(const NodeContext& around,
               const PodRecord& record,
               json::Node pod,
               std::vector<FootprintPart>& parts) {
  const std::string own = around.pod_directory(record.uid);
  for (const ContainerState& state : record.containers) {
    for (const char* written : {"/upper", "/volumes"})
      parts.push_back({record.uid, state.name,
                       bundle_path(around, record.uid, state.directory()) + written,
                       state.alive() ? &Footprint::containers : &Footprint::exited});
    parts.push_back({record.uid, state.name, join({own, "/logs/", state.name})});
  }
  for (const json::Node volume : pod["spec"]["volumes"]) {
    const std::string name(volume["name"].string());
    if (is_on_disk(volume))
      parts.push_back({record.uid, name, join({own, "/volumes/", name}), &Footprint::volumes});
    if (is_projection(volume)) {
      parts.push_back({record.uid, name,
                       join({around.pod_run_directory(record.uid), "/volumes/", name}),
                       &Footprint::in_memory});
    }
  }
}

namespace {

Footprints walk_parts(const NodeFiles& files, const std::vector<FootprintPart>& parts) {
  Footprints found;
  for (const FootprintPart& part : parts) {
    Footprint& footprint = found[part.uid];
    std::string path = part.path;
    if (json::Tree volume; !part.volume.empty() && volume.parse(part.volume)) {
      path = VolumeDirectory(files.disk, files.data_directory, volume.root()).path();
      if (const Result<port::Space> space = files.disk.space(path)) footprint.space = *space;
    }
    if (!part.is_walked) continue;
    const Result<std::unique_ptr<port::Tree>> tree = files.disk.tree(path);
    if (!tree) continue;
    Count sum;
    count(**tree, ".", 0, sum);
    (footprint.*part.among)[part.name] += sum.bytes;
    if (part.among != &Footprint::claims && part.among != &Footprint::in_memory)
      footprint.files += sum.files;
  }
  return found;
}

}  // namespace

void measure_footprints(const NodeContext& around,
                        port::JobHandle& handle,
                        std::vector<FootprintPart> parts,
                        FootprintCallback done) {
  auto walk = [files = around.files(), all = std::move(parts)] { return walk_parts(files, all); };
  around.ports.queues.queue(port::QueueName::kDiskUsage)
      .submit(handle, port::make_job(port::IfCancelled::kSkip, std::move(walk), std::move(done)));
}

bool has_storage_limits(json::Node pod) {
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (is_on_disk(volume) && volume["emptyDir"]["sizeLimit"]) return true;
  }
  for (const ContainerSpec& container : containers_of(pod)) {
    if (container.node["resources"]["limits"][kResource]) return true;
  }
  return false;
}

std::string storage_excess(json::Node pod, const Footprint& footprint) {
  for (const json::Node volume : pod["spec"]["volumes"]) {
    const std::string name(volume["name"].string());
    const std::string_view limit = volume["emptyDir"]["sizeLimit"].string();
    const auto used = footprint.volumes.find(name);
    if (limit.empty() || !is_on_disk(volume) || used == footprint.volumes.end()) continue;
    if (used->second > bytes_of(limit) && bytes_of(limit) > 0)
      return join({"Usage of EmptyDir volume \"", name, "\" exceeds the limit \"", limit, "\". "});
  }
  uint64_t all = 0;
  for (const ContainerSpec& container : containers_of(pod)) {
    if (container.init && !container.sidecar) continue;
    all += bytes_of(container.node["resources"]["limits"][kResource].string());
  }
  uint64_t used_by_pod = footprint.total();
  for (const auto& [name, bytes] : footprint.in_memory)
    used_by_pod += bytes;
  if (all > 0 && used_by_pod > all)
    return join({"Pod ephemeral local storage usage exceeds the total limit of containers ",
                 api::bytes_quantity(static_cast<int64_t>(all)), ". "});
  for (const ContainerSpec& container : containers_of(pod)) {
    const std::string_view limit = container.node["resources"]["limits"][kResource].string();
    const auto used = footprint.containers.find(std::string(container.name()));
    if (!limit.empty() && used != footprint.containers.end() && used->second > bytes_of(limit))
      return join({"Container ", container.name(), " exceeded its local ephemeral storage limit \"",
                   limit, "\". "});
  }
  return {};
}

}  // namespace coracle::node
