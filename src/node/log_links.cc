// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/log_links.h"

#include <algorithm>
#include <map>

#include "base/bytes.h"
#include "base/log.h"
#include "node/log_buffers.h"

namespace coracle::node {

namespace {

constexpr size_t kLinkStemBytesMax = 251;  // with ".log", the longest file name

std::string all_logs_directory(const Surroundings& around) {
  return around.options.data_directory + "/logs";
}

std::vector<std::string> entries_of(port::Tree& tree, const std::string& path) {
  Result<std::vector<std::string>> names = tree.list(path);
  return names ? std::move(*names) : std::vector<std::string>();
}

Result<std::unique_ptr<port::Tree>> open_link_directory(const Surroundings& around) {
  if (around.options.log_link_directory.empty()) return fail(Code::kNotFound, "not configured");
  std::unique_ptr<port::Tree> tree = TRY(around.ports.disk.tree(around.options.log_link_directory));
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
Result<bool> move_logs(const Surroundings& around, const std::string& uid) {
  port::Disk& disk = around.ports.disk;
  const std::string moved = join({all_logs_directory(around), "/", uid});
  const std::unique_ptr<port::Tree> pod = TRY(disk.tree(around.pod_directory(uid)));
  const Result<port::FileStat> found = pod->stat("logs");
  if (!found && !disk.stat(moved)) return false;
  const bool is_directory = found && found->type == port::FileType::kDirectory;
  TRY(disk.make_directories(all_logs_directory(around), 0750));
  if (!is_directory) {
    TRY(disk.make_directories(moved, 0755));  // a power cut may have kept only the link
    TRY(ensure_link(*pod, "../../logs/" + uid, "logs"));
    return true;
  }
  // The link is made first, so that a full disk leaves the directory in its place.
  TRY(ensure_link(*pod, "../../logs/" + uid, "logs.link"));
  TRY(disk.remove_tree(moved));
  TRY(disk.rename(around.pod_directory(uid) + "/logs", moved));
  TRY(pod->rename("logs.link", "logs"));
  return true;
}

using ContainerLinks = std::map<std::string, std::string>;  // targets by file name

// Afterwards `wanted` are the only links in containers/ that lead into pods/<pod_link>.
Result<> set_container_links(const Surroundings& around,
                             port::Tree& links,
                             std::string_view pod_link,
                             const ContainerLinks& wanted) {
  std::vector<std::string_view> parts = split(pod_link, '_');
  parts.resize(2);
  const std::string start = join({parts[1], "_", parts[0], "_"}).substr(0, kLinkStemBytesMax);
  const std::string directory = join({around.options.log_link_directory, "/pods/", pod_link, "/"});
  for (const std::string& name : entries_of(links, "containers")) {
    if (!name.starts_with(start) || wanted.contains(name)) continue;
    const Result<std::string> target = links.read_link("containers/" + name);
    if (target && target->starts_with(directory)) TRY(links.remove("containers/" + name));
  }
  for (const auto& [name, target] : wanted)
    TRY(ensure_link(links, directory + target, "containers/" + name));
  return {};
}

Result<> make_links(const Surroundings& around, port::Tree& links, const PodRecord& record) {
  const bool has_logs = TRY(move_logs(around, record.uid));
  if (!has_logs) return {};
  const std::string pod_link = join({record.ns, "_", record.name, "_", record.uid});
  std::string logs = log_buffers_directory(around, record.uid);
  if (!around.ports.disk.stat(logs)) logs = join({all_logs_directory(around), "/", record.uid});
  TRY(ensure_link(links, logs, "pods/" + pod_link));
  ContainerLinks wanted;
  for (const ContainerState& state : record.containers) {
    const auto add = [&](int64_t attempt, std::string_view runtime_id) {
      if (around.options.cri != nullptr && runtime_id.empty()) return;
      const std::string stem = join({record.name, "_", record.ns, "_", state.name, "-",
                                     bare_container_id(record, state, attempt, runtime_id)});
      wanted[stem.substr(0, kLinkStemBytesMax) + ".log"] =
          join({state.name, "/", std::to_string(attempt), ".log"});
    };
    if (state.before) add(state.before->attempt, state.before->runtime_id);
    if (state.run != RunState::kWaiting) add(state.attempt, state.runtime_id);
  }
  return set_container_links(around, links, pod_link, wanted);
}

// Only links into this daemon's data directory: another daemon or a kubelet may use /var/log, too.
void remove_link_of(const Surroundings& around,
                    port::Tree& links,
                    const std::string& pod_link,
                    std::string_view uid) {
  const Result<std::string> target = links.read_link("pods/" + pod_link);
  if (!target || (*target != join({all_logs_directory(around), "/", uid}) &&
                  *target != join({all_log_buffers_directory(around), "/", uid})))
    return;
  if (set_container_links(around, links, pod_link, {}))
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

void link_logs(const Surroundings& around, const PodRecord& record) {
  update_log_buffers(around, record);
  const Result<std::unique_ptr<port::Tree>> links = open_link_directory(around);
  if (!links || record.torn) return;
  if (const Result<> made = make_links(around, **links, record); !made)
    LOG(kDebug, "node: cannot link the logs of a Pod", kv("pod", record.name),
        kv("error", made.error().message));
}

void remove_pod_logs(const Surroundings& around, const std::string& uid) {
  const AgentPorts& ports = around.ports;
  static_cast<void>(ports.disk.remove_tree(log_buffers_directory(around, uid)));
  remove_later(ports.unpack, ports.disk, around.pod_directory(uid) + "/logs");
  remove_later(ports.unpack, ports.disk, join({all_logs_directory(around), "/", uid}));
  const Result<std::unique_ptr<port::Tree>> links = open_link_directory(around);
  if (!links) return;
  for (const std::string& name : entries_of(**links, "pods")) {
    if (name.ends_with(uid)) remove_link_of(around, **links, name, uid);
  }
}

void remove_orphaned_logs(const Surroundings& around) {
  port::Disk& disk = around.ports.disk;
  const auto is_gone = [&](const std::string& uid) {
    const Result<port::FileStat> found = disk.stat(around.pod_directory(uid));
    return !found && found.error().code == Code::kNotFound;
  };
  for (const std::string& all : {all_logs_directory(around), all_log_buffers_directory(around)}) {
    const Result<std::vector<std::string>> uids = disk.list(all);
    for (const std::string& uid : uids ? *uids : std::vector<std::string>()) {
      if (is_gone(uid)) remove_later(around.ports.unpack, disk, join({all, "/", uid}));
    }
  }
  const Result<std::unique_ptr<port::Tree>> links = open_link_directory(around);
  if (!links) return;
  for (const std::string& name : entries_of(**links, "pods")) {
    const std::string uid = name.substr(name.rfind('_') + 1);
    if (is_gone(uid)) remove_link_of(around, **links, name, uid);
  }
}

void add_log_mount(const Surroundings& around, std::vector<BindMount>& binds) {
  const std::string& root = around.options.log_link_directory;
  const auto has_links = [&](const BindMount& bind) {
    const std::string path = join({without_last_slash(bind.source), "/", bind.sub_path});
    const std::string_view whole = without_last_slash(path);
    return whole == root || whole == root + "/pods" || whole == root + "/containers";
  };
  if (root.empty() || std::ranges::none_of(binds, has_links)) return;
  for (const std::string& logs : {all_logs_directory(around), all_log_buffers_directory(around)}) {
    // No mount point can be made in there.
    const auto is_in_the_way = [&](const BindMount& bind) {
      const std::string target = join({without_last_slash(bind.target), "/"});
      return target == logs + "/" || (bind.read_only && logs.starts_with(target));
    };
    if (std::ranges::none_of(binds, is_in_the_way) &&
        around.ports.disk.make_directories(logs, 0750))
      binds.push_back({logs, logs, true});
  }
}

}  // namespace coracle::node
