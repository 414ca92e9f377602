// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_storage.h"

#include "node/api/container_paths.h"
#include "node/logs/log_links.h"
#include "node/runtime/kept_layer.h"

namespace coracle::node {

// The limits on ephemeral storage are checked through the link. It exists after an adoption.
void PodStorage::link_container(const ContainerState& state, const std::string& layer) {
  const auto link = [files = node_.files(), record = record_, layer, id = state.id()] {
    link_logs(files, record);
    const auto tree = files.disk.tree(bundle_path(files, record.uid, id));
    return tree && !layer.empty() ? (*tree)->make_symlink(layer, "upper") : Result<>();
  };
  context_.jobs.run(link, [](const Result<>&) {});
}

// At once: most of what a short-lived container wrote then never reaches the flash.
void PodStorage::remove_layer(const ContainerState& state) {
  if (state.layer.empty()) return remove_bundle(state.id());
  const PodDirectories own = context_.directories();
  const auto is_empty = [&disk = node_.disk, own, name = state.layer] {
    return KeptLayer(disk, own, name).is_empty();
  };
  context_.jobs.run(is_empty, [this, name = state.layer](bool is_kept) {
    if (!is_kept) remove_bundle(name);
  });
}

void PodStorage::remove_bundle(const std::string& name) {
  context_.jobs.then([this, name] {
    remove_bundle_later(node_.ports.volume_queue(), node_.disk, context_.directories(), name);
  });
}

// Before the next attempt takes its place.
void PodStorage::remove_attempt(const ContainerState& state, const std::string& next_directory) {
  if (!state.layer.empty() && state.layer != next_directory) remove_bundle(state.layer);
  if (!state.ended) return;
  if (state.id() != next_directory)
    context_.jobs.remove_trees({bundle_path(node_, record_.uid, state.id())});
  if (!state.layer.empty()) return;
  const auto remove = [files = node_.files(), uid = record_.uid, id = state.id()] {
    return files.disk.remove(termination_path(files, uid, id));
  };
  context_.jobs.run(remove, [](const Result<>&) {});
}

// What its containers wrote goes at once. Its logs stay until the Pod is deleted, if there is room.
void PodStorage::release() {
  const std::string own = context_.directory();
  context_.jobs.remove_trees({own + "/containers", own + "/volumes"});
  if (!keeps_logs_) remove_logs();
}

void PodStorage::remove_logs() {
  const auto unlink = [files = node_.files(), uid = record_.uid] {
    unlink_pod_logs(files, uid);
    return true;
  };
  context_.jobs.run(unlink, [](bool) {});
  context_.jobs.remove_trees(log_directories(node_, record_.uid));
}

void PodStorage::remove_all() {
  const std::string path = context_.directory();
  context_.jobs.run([&disk = node_.disk, path] { return disk.remove(path + "/record.json"); },
                    [](const Result<>&) {});
  remove_logs();
  context_.jobs.remove_trees({path, context_.run_directory()});
}

}  // namespace coracle::node
