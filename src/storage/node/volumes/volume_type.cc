// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/volume_type.h"

#include <algorithm>

#include "base/bytes.h"
#include "storage/api/replication.h"
#include "storage/node/volumes/claims.h"
#include "storage/node/volumes/host_path.h"
#include "storage/node/volumes/nfs.h"

namespace coracle::node {
namespace {

Result<VolumeLocation> locate_empty_dir(const VolumeContext& context, const VolumeSource& source) {
  const bool in_memory = is_memory(source.volume);
  return VolumeLocation{
      volume_path(in_memory ? context.run_directory : context.data_directory, source.volume)};
}

Result<> prepare_empty_dir(const VolumeContext& context,
                           const VolumeSource&,
                           const VolumeLocation& location) {
  return make_open_directory(context, location.path);
}

// The files of all such volumes of a Pod are written together, within one limit.
Result<VolumeLocation> locate_projection(const VolumeContext& context, const VolumeSource& source) {
  return VolumeLocation{volume_path(context.run_directory, source.volume), true};
}

// It is mounted with the container.
Result<VolumeLocation> locate_image(const VolumeContext&, const VolumeSource&) {
  return VolumeLocation{{}, true};
}

Result<VolumeLocation> locate_mounted(const VolumeContext& context, const VolumeSource& source) {
  const auto found = std::ranges::find(context.mounted, source.name(), &MountedVolume::name);
  if (found == context.mounted.end() || found->path.empty())
    return fail(Code::kNotFound, "the volume is not mounted");
  return VolumeLocation{found->path, false, found->needs_fs_group};
}

Result<> prepare_mounted(const VolumeContext& context,
                         const VolumeSource& source,
                         const VolumeLocation& location) {
  const Result<port::FileStat> found = context.disk.stat(location.path);
  if (found) return {};
  if (found.error().code == Code::kNotFound && api::replication_of(source.persistent_volume))
    return fail(Code::kNotFound,
                "the claim has no data until `coracle volume import` has succeeded");
  return found.error();
}

constexpr VolumeType kVolumeTypes[] = {
    {"configMap", locate_projection, nullptr},
    {"csi", locate_mounted, prepare_mounted},
    {"downwardAPI", locate_projection, nullptr},
    {"emptyDir", locate_empty_dir, prepare_empty_dir},
    {"hostPath", locate_host_path, prepare_host_path},
    {"image", locate_image, nullptr},
    {"local", locate_local, prepare_local},
    {"nfs", locate_nfs, prepare_nfs},
    {"projected", locate_projection, nullptr},
    {"secret", locate_projection, nullptr},
};

}  // namespace

Result<const VolumeType*> volume_type(const VolumeSource& source) {
  const json::Node spec = source.spec();
  if (source.is_block() && !spec["csi"])
    return fail(Code::kBadRequest, "volumes of mode Block are not supported without a CSI driver");
  for (const VolumeType& type : kVolumeTypes) {
    if (spec[type.field]) return &type;
  }
  std::string_view name = "unknown";
  for (const json::Node field : spec) {
    if (field.is_object() && !has_word("capacity,claimRef,nodeAffinity", ',', field.key()))
      name = field.key();
  }
  return fail(Code::kBadRequest,
              join({"no volume plugin matched: ", name, " volumes are not supported"}));
}

Result<VolumeSource> volume_source(const api::State& state,
                                   json::Node pod,
                                   json::Node volume,
                                   json::Tree& tree) {
  if (!is_claim(volume)) return VolumeSource{volume, {}};
  const json::Node claimed = TRY(claimed_volume(state, pod, volume, tree));
  return VolumeSource{volume, claimed};
}

Result<VolumeLocation> locate_volume(const VolumeContext& context, json::Node volume) {
  json::Tree tree;
  const VolumeSource source = TRY(volume_source(context.state, context.pod, volume, tree));
  const VolumeType* type = TRY(volume_type(source));
  VolumeLocation location = TRY(type->locate(context, source));
  location.is_read_only = location.is_read_only || source.is_read_only();
  return location;
}

}  // namespace coracle::node
