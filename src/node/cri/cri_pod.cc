// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/cri/cri_pod.h"

#include <algorithm>

#include "api/pod/runtime_handler.h"
#include "node/cri/cni_plugin.h"
#include "node/cri/cri_messages.h"
#include "node/cri/cri_runtime.h"
#include "node/cri/cri_sandbox.h"
#include "node/log_links.h"
#include "node/runtime/sysctls.h"

namespace coracle::node {

namespace {

constexpr size_t kContainerMountsBytesMax = size_t{1} << 20;

Result<> check_supported(json::Node pod, const CriRuntime& runtime) {
  const auto refuse = [](std::string_view what) {
    return fail(Code::kBadRequest, join({what, " is not supported with a CRI runtime"}));
  };
  const json::Node spec = pod["spec"];
  if (!spec["hostUsers"].boolean(true)) return refuse("hostUsers: false");
  if (spec["securityContext"]["supplementalGroupsPolicy"].string() == "Strict" &&
      !runtime.has_groups_policy())
    return fail(Code::kBadRequest,
                "supplementalGroupsPolicy: Strict is not supported by " + runtime.version());
  for (const json::Node volume : spec["volumes"]) {
    if (volume["image"])
      return refuse(join({"the image volume \"", volume["name"].string(), "\""}));
  }
  return {};
}

grpc::Writer linux_sandbox_config(Surroundings& around, json::Node pod, const std::string& uid) {
  const json::Node security = pod["spec"]["securityContext"];
  grpc::Writer context;
  context.message(1, namespace_options(pod, {}));
  if (security["seLinuxOptions"]) context.message(2, selinux_options(security["seLinuxOptions"]));
  context.flag(6, std::ranges::any_of(containers_of(pod), [](const ContainerSpec& container) {
                 return container.node["securityContext"]["privileged"].boolean();
               }));
  context.message(9, {});  // seccomp: RuntimeDefault, as the kubelet
  grpc::Writer config;
  config.text(1, around.cgroups.pod_path(uid)).message(2, context);  // cgroup_parent
  if (!pod["spec"]["hostNetwork"].boolean()) {  // as the shim sets them; the Pod's own win
    config.entry(3, "net.ipv4.ip_unprivileged_port_start", "0");
    config.entry(3, "net.ipv4.ping_group_range", "0 2147483647");
  }
  for (const json::Node sysctl : security["sysctls"])
    config.entry(3, dotted_sysctl(sysctl["name"].string()), sysctl["value"].string());
  return config;
}

const CriContainer* find_cri_container(const Surroundings& around,
                                       const std::string& uid,
                                       const std::string& id) {
  const CriSandbox* sandbox = around.options.cri ? around.options.cri->find(uid) : nullptr;
  return sandbox != nullptr ? sandbox->container(id) : nullptr;
}

// The upper directory of the overlay that is a process's root; empty if it has none.
std::string writable_layer_of(port::Disk& disk, int64_t pid) {
  const Result<std::string> table =
      disk.read_file(join({"/proc/", std::to_string(pid), "/mountinfo"}), kContainerMountsBytesMax);
  if (!table) return {};
  for (const std::string_view line : split(*table, '\n')) {
    const std::vector<std::string_view> fields = split(line, ' ');
    if (fields.size() < 5 || fields[3] != "/" || fields[4] != "/") continue;
    for (const std::string_view option : split(fields.back(), ',')) {
      if (option.starts_with("upperdir=/")) return std::string(option.substr(option.find('/')));
    }
  }
  return {};
}

}  // namespace

Result<> prepare_cri_sandbox(Surroundings& around,
                             json::Node pod,
                             const PodRecord& record,
                             const port::SandboxOptions& options) {
  TRY(check_supported(pod, *around.options.cri));
  port::Disk& disk = around.ports.disk;
  static_cast<void>(around.cgroups.configure_pod(
      record.uid, pod, around.machine.memory_bytes - around.options.reserved_memory_bytes));
  grpc::Writer config;
  config.message(1, grpc::Writer().text(1, record.name).text(2, record.uid).text(3, record.ns));
  if (!options.host_network) config.text(2, options.hostname);
  config.text(3, around.pod_directory(record.uid) + "/logs");  // log_directory
  // Of two entries with one key the last counts, so the Pod's labels cannot replace ours.
  for (const json::Node label : pod["metadata"]["labels"])
    config.entry(6, label.key(), label.string());
  add_pod_labels(config, 6, record, around.options.run_directory);
  const bool has_address = record.ip && !options.host_network;
  config.entry(6, kPodIpLabel, has_address ? record.ip->text() : "");
  for (const json::Node annotation : pod["metadata"]["annotations"])
    config.entry(7, annotation.key(), annotation.string());
  config.message(8, linux_sandbox_config(around, pod, record.uid));
  if (has_address)
    TRY(save_cni_result(disk, around.pod_run_directory(record.uid),
                        around.addresses.of_pod(*record.ip, record.ip6)));
  grpc::Writer request;
  request.message(1, config);
  if (pod["spec"]["runtimeClassName"])
    request.text(2, pod["metadata"]["annotations"][api::kRuntimeHandler].string());
  return disk.write_file(options.directory + kSandboxRequestFile, request.bytes(), 0600);
}

void locate_cri_container(Surroundings& around,
                          PodJobs& jobs,
                          const PodRecord& record,
                          ContainerState& state) {
  const std::string& uid = record.uid;
  const CriContainer* container = find_cri_container(around, uid, state.id());
  if (container == nullptr || container->runtime_id.empty()) return;
  const std::string& runtime = around.options.cri->name();
  state.runtime_id = join({runtime, "://", container->runtime_id});
  around.cgroups.name_container(uid, state.id(),
                                join({runtime == "cri-o" ? "crio-" : "", container->runtime_id}));
  // The limits on ephemeral storage are checked through a link. It exists after an adoption.
  const bool is_running = container->record.phase == port::ContainerPhase::kRunning;
  const std::string layer = is_running ? writable_layer_of(around.disk, container->record.pid) : "";
  const auto link = [files = around.files(), record, layer, id = state.id()] {
    link_logs(files, record);
    const auto tree = files.disk.tree(bundle_path(files, record.uid, id));
    return tree && !layer.empty() ? (*tree)->make_symlink(layer, "upper") : Result<>();
  };
  jobs.run(link, [](const Result<>&) {});
}

bool was_oom_killed_in_cri(const Surroundings& around,
                           const std::string& uid,
                           const std::string& id) {
  const CriContainer* container = find_cri_container(around, uid, id);
  return container != nullptr && container->was_oom_killed;
}

bool is_cri_down(const Surroundings& around) {
  return around.options.cri != nullptr && !around.options.cri->is_connected();
}

}  // namespace coracle::node
