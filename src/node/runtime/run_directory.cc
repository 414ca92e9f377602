// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/run_directory.h"

#include <memory>

#include "base/bytes.h"
#include "node/disk/remove_later.h"

namespace coracle::node {
namespace {

// ext4 stores a target of up to 59 bytes in the inode, so all links but this one are relative.
constexpr const char* kRunLink = "run";

Result<> ensure_symlink(port::Tree& directory, const std::string& name, const std::string& target) {
  if (const Result<std::string> found = directory.read_link(name); found && *found == target)
    return {};
  TRY(directory.remove(name));
  return directory.make_symlink(target, name);
}

Result<std::unique_ptr<port::Tree>> link_run_directory(port::Disk& disk,
                                                       const PodDirectories& pod) {
  TRY(disk.make_directories(pod.run, 0711));
  TRY(disk.make_directories(pod.data, 0711));
  std::unique_ptr<port::Tree> data = TRY(disk.tree(pod.data));
  TRY(ensure_symlink(*data, kRunLink, pod.run));
  return data;
}

}  // namespace

Result<> prepare_sandbox_directory(port::Disk& disk, const PodDirectories& pod) {
  const std::unique_ptr<port::Tree> data = TRY(link_run_directory(disk, pod));
  TRY(disk.remove_tree(pod.run + "/sandbox"));
  TRY(disk.make_directories(pod.run + "/sandbox", 0700));
  for (const char* name : {"sandbox", "shutdown.json"})
    TRY(ensure_symlink(*data, name, join({kRunLink, "/", name})));
  return ensure_symlink(*data, "etc", kRunLink);
}

Result<std::string> prepare_container_directories(port::Disk& disk,
                                                  const PodDirectories& pod,
                                                  const std::string& id) {
  TRY(link_run_directory(disk, pod));
  std::string bundle = join({pod.run, "/bundles/", id});
  const std::string written = join({pod.data, "/containers/", id});
  TRY(disk.remove_tree(bundle));
  TRY(disk.remove_tree(written));
  TRY(disk.make_directories(bundle, 0755));
  TRY(disk.make_directories(written, 0755));
  return bundle;
}

Result<std::string> prepare_bundle_directory(port::Disk& disk,
                                             const PodDirectories& pod,
                                             const std::string& id) {
  std::string bundle = TRY(prepare_container_directories(disk, pod, id));
  TRY(disk.make_directories(bundle + "/rootfs", 0755));
  return bundle;
}

void remove_bundle_later(port::JobQueue& job_queue,
                         port::Disk& disk,
                         const PodDirectories& pod,
                         const std::string& id) {
  remove_later(job_queue, disk, join({pod.data, "/containers/", id}));
  remove_later(job_queue, disk, join({pod.run, "/bundles/", id}));
}

}  // namespace coracle::node
