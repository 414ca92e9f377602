// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/csi/csi_paths.h"

#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::node {
namespace {

constexpr std::string_view kCsiPluginDirectory = "/plugins/kubernetes.io/csi/";
constexpr const char* kVolumeDataName = "/vol_data.json";

std::string directory_above(const std::string& path) {
  return path.substr(0, path.rfind('/'));
}

// Only drivers read it.
Result<> write_volume_data(port::Disk& disk, const VolumeMount& mount, const std::string& path) {
  if (mount.is_block) return {};
  json::Tree tree;
  const json::Node data = tree.make_object();
  data.set("driverName", mount.driver);
  data.set("specVolID", mount.name);
  data.set("volumeHandle", mount.handle);
  data.set("volumeLifecycleMode", std::string_view(mount.is_inline ? "Ephemeral" : "Persistent"));
  return disk.write_file(directory_above(path) + kVolumeDataName, json::write(data), 0644);
}

// Backup tools look for a Pod's block volumes here.
std::string device_link(const VolumeMount& mount, std::string_view root) {
  return join({root, "/pods/", mount.user, "/volumeDevices/kubernetes.io~csi/", mount.name});
}

Result<> make_device_link(port::Disk& disk, const VolumeMount& mount, std::string_view root) {
  const std::string directory = directory_above(device_link(mount, root));
  TRY(disk.make_directories(directory, 0750));
  const std::unique_ptr<port::Tree> tree = TRY(disk.tree(directory));
  return tree->stat(mount.name) ? Result<>() : tree->make_symlink(target_path(mount), mount.name);
}

// Other volumes may still need the directories above.
Result<> remove_mount_point(port::Disk& disk, std::string path, int parents) {
  if (!disk.remove(path)) TRY(disk.remove_directory(path));
  TRY(disk.remove(directory_above(path) + kVolumeDataName));
  for (; parents > 0; --parents) {
    path = directory_above(path);
    if (!disk.remove_directory(path)) break;
  }
  return {};
}

}  // namespace

std::string staging_path(const VolumeMount& mount, std::string_view root) {
  if (mount.is_block)
    return join({root, kCsiPluginDirectory, "volumeDevices/staging/", mount.name});
  return join({root, kCsiPluginDirectory, mount.driver, "/", hex(pki::sha256(mount.handle)),
               "/globalmount"});
}

std::string target_path(const VolumeMount& mount, std::string_view root) {
  if (mount.is_block)
    return join({root, kCsiPluginDirectory, "volumeDevices/publish/", mount.name, "/", mount.user});
  return join({root, "/pods/", mount.user, "/volumes/kubernetes.io~csi/", mount.name, "/mount"});
}

Result<> make_staging_directory(port::Disk& disk, const VolumeMount& mount, std::string_view root) {
  const std::string path = staging_path(mount, root);
  TRY(disk.make_directories(path, 0750));
  return write_volume_data(disk, mount, path);
}

Result<> make_target_parent(port::Disk& disk, const VolumeMount& mount, std::string_view root) {
  const std::string path = target_path(mount, root);
  TRY(disk.make_directories(directory_above(path), 0750));
  if (mount.is_block) return make_device_link(disk, mount, root);
  return write_volume_data(disk, mount, path);
}

Result<> remove_target(port::Disk& disk, const VolumeMount& mount, std::string_view root) {
  if (mount.is_block) TRY(remove_mount_point(disk, device_link(mount, root), 3));
  return remove_mount_point(disk, target_path(mount, root), mount.is_block ? 1 : 4);
}

Result<> remove_staging_directory(port::Disk& disk,
                                  const VolumeMount& mount,
                                  std::string_view root) {
  return remove_mount_point(disk, staging_path(mount, root), mount.is_block ? 0 : 1);
}

}  // namespace coracle::node
