// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/logs/log_links.h"

#include <algorithm>
#include <map>

#include "base/bytes.h"
#include "base/log.h"
#include "node/disk/remove_later.h"
#include "node/logs/log_buffers.h"

namespace coracle::node {

namespace {

constexpr size_t kLinkStemBytesMax = 251;  // with ".log", the longest file name

std::string all_logs_directory(const NodeFiles& files) {
  return files.data_directory + "/logs";
}

std::vector<std::string> entries_of(port::Tree& tree, const std::string& path) {
  Result<std::vector<std::string>> names = tree.list(path);
  return names ? std::move(*names) : std::vector<std::string>();
}

Result<std::unique_ptr<port::Tree>> open_link_directory(const NodeFiles& files) {
  if (files.log_link_directory.empty()) return fail(Code::kNotFound, "not configured");
  std::unique_ptr<port::Tree> tree = TRY(files.disk.tree(files.log_link_directory));
  TRY(tree->make_directory("pods", 0755));
  TRY(tree->make_directory("containers", 0755));
  return tree;
}

// Whatever is there and no link belongs to somebody else.
Result<> ensure_link(port::Tree& tree, const std::string& target, const std::string& path) {
  const Result<std::string> present = tree.read_link(path);
  if (present && *present == target) return {};
  if (present) TRY(tree.remove(path));
  return tree.make_symlink(target, path);
}

// Into <data>/logs. A shim that is writing keeps its file, and finds the same path when it rotates.
// False: the Pod has no logs.
Result<bool> move_logs(const NodeFiles& files, const std::string& uid) {
  port::Disk& disk = files.disk;
  const std::string moved = join({all_logs_directory(files), "/", uid});
  const std::unique_ptr<port::Tree> pod = TRY(disk.tree(files.pod_directory(uid)));
  const Result<port::FileStat> found = pod->stat("logs");
  if (!found && !disk.stat(moved)) return false;
  const bool is_directory = found && found->type == port::FileType::kDirectory;
  TRY(disk.make_directories(all_logs_directory(files), 0750));
  if (!is_directory) {
    TRY(disk.make_directories(moved, 0755));  // a power cut may have kept only the link
    TRY(ensure_link(*pod, "../../logs/" + uid, "logs"));
    return true;
  }
  // The link is made first, so that a full disk leaves the directory in its place.
  TRY(ensure_link(*pod, "../../logs/" + uid, "logs.link"));
  TRY(disk.remove_tree(moved));
  TRY(disk.rename(files.pod_directory(uid) + "/logs", moved));
  TRY(pod->rename("logs.link", "logs"));
  return true;
}

using ContainerLinks = std::map<std::string, std::string>;  // targets by file name

// Afterwards `wanted` are the only links in containers/ that lead into pods/<pod_link>, or
// into its subdirectory `container` if that is not empty.
Result<> set_container_links(const NodeFiles& files,
                             port::Tree& links,
                             std::string_view pod_link,
                             std::string_view container,
                             const ContainerLinks& wanted) {
  std::vector<std::string_view> parts = split(pod_link, '_');
  parts.resize(2);
  const std::string start =
      join({parts[1], "_", parts[0], "_", container}).substr(0, kLinkStemBytesMax);
  const std::string directory = join({files.log_link_directory, "/pods/", pod_link, "/"});
  const std::string own = container.empty() ? directory : join({directory, container, "/"});
  for (const std::string& name : entries_of(links, "containers")) {
    if (!name.starts_with(start) || wanted.contains(name)) continue;
    const Result<std::string> target = links.read_link("containers/" + name);
    if (target && target->starts_with(own)) TRY(links.remove("containers/" + name));
  }
  for (const auto& [name, target] : wanted)
    TRY(ensure_link(links, directory + target, "containers/" + name));
  return {};
}

Result<> make_links(const NodeFiles& files, port::Tree& links, const PodRecord& record) {
  const bool has_logs = TRY(move_logs(files, record.uid));
  if (!has_logs) return {};
  const std::string pod_link = join({record.ns, "_", record.name, "_", record.uid});
  std::string logs = log_buffers_directory(files, record.uid);
  if (!files.disk.stat(logs)) logs = join({all_logs_directory(files), "/", record.uid});
  TRY(ensure_link(links, logs, "pods/" + pod_link));
  ContainerLinks wanted;
  for (const ContainerState& state : record.containers) {
    const auto add = [&](int64_t attempt, std::string_view runtime_id) {
      if (files.has_cri && runtime_id.empty()) return;
      const std::string stem = join({record.name, "_", record.ns, "_", state.name, "-",
                                     bare_container_id(record, state, attempt, runtime_id)});
      wanted[stem.substr(0, kLinkStemBytesMax) + ".log"] =
          join({state.name, "/", std::to_string(attempt), ".log"});
    };
    if (state.before) add(state.before->attempt, state.before->runtime_id);
    if (state.run != RunState::kWaiting) add(state.attempt, state.runtime_id);
  }
  const std::string only = record.containers.size() == 1 ? record.containers.front().name : "";
  return set_container_links(files, links, pod_link, only, wanted);
}

// Only links into this daemon's data directory: another daemon or a kubelet may use /var/log, too.
void remove_link_of(const NodeFiles& files,
                    port::Tree& links,
                    const std::string& pod_link,
                    std::string_view uid) {
  const Result<std::string> target = links.read_link("pods/" + pod_link);
  if (!target || (*target != join({all_logs_directory(files), "/", uid}) &&
                  *target != join({all_log_buffers_directory(files), "/", uid})))
    return;
  if (set_container_links(files, links, pod_link, {}, {}))
    static_cast<void>(links.remove("pods/" + pod_link));
}

std::string_view without_last_slash(std::string_view path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

}  // namespace

std::string bare_container_id(const PodRecord& record,
                              const ContainerState& state,
                              int64_t attempt,
                              std::string_view runtime_id) {
  if (runtime_id.empty()) return container_id(record, state, attempt);
  return std::string(runtime_id.substr(runtime_id.rfind('/') + 1));
}

void link_logs(const NodeFiles& files, const PodRecord& record) {
  update_log_buffers(files, record);
  const Result<std::unique_ptr<port::Tree>> links = open_link_directory(files);
  if (!links || record.torn) return;
  if (const Result<> made = make_links(files, **links, record); !made)
    LOG(kDebug, "node: cannot link the logs of a Pod", kv("pod", record.name),
        kv("error", made.error().message));
}

std::vector<std::string> log_directories(const NodeFiles& files, const std::string& uid) {
  return {files.pod_directory(uid) + "/logs", join({all_logs_directory(files), "/", uid})};
}

void unlink_pod_logs(const NodeFiles& files, const std::string& uid) {
  static_cast<void>(files.disk.remove_tree(log_buffers_directory(files, uid)));
  const Result<std::unique_ptr<port::Tree>> links = open_link_directory(files);
  if (!links) return;
  for (const std::string& name : entries_of(**links, "pods")) {
    if (name.ends_with(uid)) remove_link_of(files, **links, name, uid);
  }
}

void remove_orphaned_logs(const NodeFiles& files, port::JobQueue& job_queue) {
  port::Disk& disk = files.disk;
  const auto is_gone = [&](const std::string& uid) {
    const Result<port::FileStat> found = disk.stat(files.pod_directory(uid));
    return !found && found.error().code == Code::kNotFound;
  };
  for (const std::string& all : {all_logs_directory(files), all_log_buffers_directory(files)}) {
    const Result<std::vector<std::string>> uids = disk.list(all);
    for (const std::string& uid : uids ? *uids : std::vector<std::string>()) {
      if (is_gone(uid)) remove_later(job_queue, disk, join({all, "/", uid}));
    }
  }
  const Result<std::unique_ptr<port::Tree>> links = open_link_directory(files);
  if (!links) return;
  for (const std::string& name : entries_of(**links, "pods")) {
    const std::string uid = name.substr(name.rfind('_') + 1);
    if (is_gone(uid)) remove_link_of(files, **links, name, uid);
  }
}

void add_log_mount(const NodeFiles& files, std::vector<BindMount>& binds) {
  const std::string& root = files.log_link_directory;
  const auto has_links = [&](const BindMount& bind) {
    const std::string path = join({without_last_slash(bind.source), "/", bind.sub_path});
    const std::string_view whole = without_last_slash(path);
    return whole == root || whole == root + "/pods" || whole == root + "/containers";
  };
  if (root.empty() || std::ranges::none_of(binds, has_links)) return;
  for (const std::string& logs : {all_logs_directory(files), all_log_buffers_directory(files)}) {
    // No mount point can be made in there.
    const auto is_in_the_way = [&](const BindMount& bind) {
      const std::string target = join({without_last_slash(bind.target), "/"});
      return target == logs + "/" || (bind.read_only && logs.starts_with(target));
    };
    if (std::ranges::none_of(binds, is_in_the_way) && files.disk.make_directories(logs, 0750))
      binds.push_back({logs, logs, true});
  }
}

}  // namespace coracle::node
