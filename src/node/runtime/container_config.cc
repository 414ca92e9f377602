// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/container_config.h"

#include <algorithm>

#include "base/bytes.h"
#include "node/api/container_paths.h"
#include "node/runtime/bundle.h"
#include "node/runtime/bundle_devices.h"
#include "node/runtime/detached_pod.h"
#include "node/runtime/seccomp.h"

namespace coracle::node {

namespace {

Result<> write_open_file(port::Disk& disk,
                         const std::string& path,
                         std::string_view text,
                         uint32_t mode) {
  TRY(disk.write_file(path, text, mode));
  const size_t slash = path.rfind('/');
  const std::unique_ptr<port::Tree> tree = TRY(disk.tree(path.substr(0, slash)));
  return tree->set_mode(path.substr(slash + 1), mode);  // whatever the umask is
}

// A pod in the network of the node has the node's.
std::string hostname_of(const StartContext& context, const Place& place) {
  if (!context.pod["spec"]["hostNetwork"].boolean())
    return kernel_hostname(context.pod, context.facts.names.domain);
  const Result<std::string> name = context.files.disk.read_file("/proc/sys/kernel/hostname", 256);
  return name ? std::string(trim(*name)) : place.node_name;
}

std::string hosts_path(const NodeFiles& files, const std::string& uid) {
  return files.pod_directory(uid) + "/etc/hosts";
}

// The hosts file comes last, because it shows that the others exist.
Result<> ensure_pod_files(const StartContext& context, const Place& place) {
  port::Disk& disk = context.files.disk;
  const std::string hosts = hosts_path(context.files, context.record.uid);
  if (const Result<port::FileStat> found = disk.stat(hosts); found && found->size > 0) return {};
  const std::string own = context.files.pod_directory(context.record.uid);
  const ClusterNames& names = context.facts.names;
  TRY(disk.make_directories(own + "/etc", 0755));
  TRY(save_shutdown_spec(disk, own, context.pod, place.pod_ip()));
  TRY(write_open_file(disk, own + "/etc/hostname", hostname_of(context, place) + "\n", 0644));
  const Result<std::string> node_resolv = disk.read_file(context.facts.resolv_conf, 64 * 1024);
  TRY(write_open_file(disk, own + "/etc/resolv.conf",
                      resolv_file(context.pod, node_resolv ? *node_resolv : "", names), 0644));
  const Result<std::string> node_hosts = disk.read_file("/etc/hosts", 256 * 1024);
  return write_open_file(
      disk, hosts,
      hosts_file(context.pod, place.pod_ips, node_hosts ? *node_hosts : "127.0.0.1\tlocalhost\n",
                 names.domain),
      0644);
}

Result<std::vector<BindMount>> container_mounts(const ContainerConfig& config,
                                                const VolumeContext& volumes) {
  const json::Node container = config.container.node;
  const std::vector<BindMount> own = TRY(container_volumes(volumes, container, config.variables));
  const auto is_free = [&own](std::string_view target) {
    return std::ranges::count(own, target, &BindMount::target) == 0;
  };
  std::vector<BindMount> all;
  for (const std::string_view name : {"hosts", "hostname", "resolv.conf"}) {
    const std::string target = join({"/etc/", name});
    if (!is_free(target)) continue;
    std::string source = TRY(pod_file_source(volumes, name));
    all.push_back({.source = std::move(source),
                   .target = target,
                   .read_only = is_read_only_pod_file(container, target),
                   .is_file = true});
  }
  const bool host_ipc = config.pod["spec"]["hostIPC"].boolean();
  if (is_free("/dev/shm"))
    all.push_back({host_ipc ? "/dev/shm" : shm_path(config.files, config.record.uid), "/dev/shm"});
  all.insert(all.end(), own.begin(), own.end());
  return all;
}

}  // namespace

Result<ContainerConfig> make_container_config(const StartContext& context,
                                              const VolumeContext& volumes) {
  const NodeFiles& files = context.files;
  const Machine& machine = context.facts.machine;
  const json::Node pod = context.pod;
  const json::Node container = context.container.node;
  TRY(ensure_pod_files(context, volumes.place));
  ContainerConfig config{context};
  config.variables = TRY(pod_variables(volumes.state, pod, container, volumes.place, &volumes));
  add_device_variables(context.facts.devices, config.variables);
  config.hostname = hostname_of(context, volumes.place);
  if (const json::Node profile = seccomp_profile(pod, container);
      profile["type"].string() == "Localhost")
    config.seccomp = TRY(
        localhost_seccomp(files.disk, files.data_directory, profile["localhostProfile"].string()));
  config.mounts = TRY(container_mounts(config, volumes));
  config.termination_message_path =
      container["terminationMessagePath"].string("/dev/termination-log");
  config.limits = container_limits(pod, container);
  config.oom_score_adjust =
      oom_score_adjust(pod, container, machine.memory_bytes, machine.own_oom_score);
  config.log_path =
      log_path(files, context.record.uid, std::string(context.container.name()), context.attempt);
  TRY(files.disk.make_directories(config.log_path.substr(0, config.log_path.rfind('/')), 0755));
  return config;
}

Result<> create_termination_file(port::Disk& disk, const std::string& path) {
  return write_open_file(disk, path, {}, 0666);
}

Result<> remove_pod_files(const NodeFiles& files, const std::string& uid) {
  return files.disk.remove(hosts_path(files, uid));
}

}  // namespace coracle::node
