// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/bundle_devices.h"

#include <algorithm>

#include "base/bytes.h"
#include "node/device/cdi.h"
#include "node/device/devices.h"

namespace coracle::node {

ContainerDevices devices_of(const AgentOptions& options,
                            std::string_view pod_uid,
                            std::string_view container) {
  return options.devices == nullptr ? ContainerDevices() : options.devices->of(pod_uid, container);
}

void add_device_variables(const ContainerDevices& devices, Variables& variables) {
  for (const auto& variable : devices.variables) {
    if (std::ranges::count(variables, variable.first, &Variables::value_type::first) == 0)
      variables.push_back(variable);
  }
}

void add_device_mounts(const ContainerDevices& devices, std::vector<BindMount>& mounts) {
  for (const ContainerDevices::Mount& mount : devices.mounts) {
    if (std::ranges::count(mounts, mount.container_path, &BindMount::target) == 0)
      mounts.push_back({mount.host_path, mount.container_path, mount.read_only});
  }
  for (const ContainerDevices::Mount& mount : devices.cdi.mounts) {
    BindMount bind{mount.host_path, mount.container_path};
    bind.cdi_type = mount.type;
    bind.restrictions = join({mount.type == "bind" ? "bind," : "", mount.options});
    for (const std::string_view option : split(mount.options, ',')) {
      if (option == "rslave" || option == "rshared") bind.propagation = option;
    }
    std::erase_if(mounts, [&](const BindMount& other) { return other.target == bind.target; });
    mounts.push_back(std::move(bind));
  }
}

Result<> add_cdi_devices(port::Disk& disk, ContainerDevices& devices, ProcessUser& user) {
  devices.cdi.uid = user.uid;
  devices.cdi.gid = user.gid;
  TRY(resolve_cdi_devices(disk, devices));
  for (const uint32_t group : devices.cdi.groups) {
    const auto at = std::ranges::lower_bound(user.groups, group);
    if (group != user.gid && (at == user.groups.end() || *at != group))
      user.groups.insert(at, group);
  }
  return {};
}

void add_cdi_environment(const ContainerDevices& devices, std::vector<std::string>& environment) {
  for (const std::string& line : devices.cdi.environment) {
    const std::string name = line.substr(0, line.find('=') + 1);
    std::erase_if(environment, [&](const std::string& other) { return other.starts_with(name); });
    environment.push_back(line);
  }
}

// crun before 1.26 makes the root read-only before the hooks run. If the added hook fails, the
// container does not start.
bool protect_root_after_hooks(ContainerDevices& devices, const std::string& root) {
  const auto may_write = [](const auto& hook) {
    return has_word("prestart createRuntime createContainer", ' ', hook.first);
  };
  if (std::ranges::none_of(devices.cdi.hooks, may_write)) return false;
  json::Tree tree;
  const json::Node hook = tree.make_object();
  hook.set("path", "/bin/sh");
  for (const std::string_view word :
       {"sh", "-c", R"sh(cd "$1" && exec mount -o remount,bind,ro "$(pwd -P)")sh", "sh",
        root.c_str()})
    hook.array("args").append(word);
  hook.array("env").append("PATH=/usr/sbin:/usr/bin:/sbin:/bin");
  devices.cdi.hooks.emplace_back("createContainer", json::write(hook));
  return true;
}

std::string oci_hooks(const ContainerDevices& devices) {
  std::string text;
  if (devices.cdi.hooks.empty()) return text;
  json::Writer out(text);
  out.begin_object();
  for (const std::string_view stage : split(kOciHookStages, ' ')) {
    out.key(stage);
    out.begin_array();
    for (const auto& [its_stage, hook] : devices.cdi.hooks) {
      if (its_stage == stage) out.raw(hook);
    }
    out.end_array();
  }
  out.end_object();
  return text;
}

std::vector<Device> device_files(const ContainerDevices& devices,
                                 port::Disk& disk,
                                 json::Node container,
                                 const ProcessUser& user) {
  std::vector<Device> files;
  if (container["securityContext"]["privileged"].boolean()) files = host_devices(disk);
  for (const ContainerDevices::Node& node : devices.nodes) {
    Device file{node.container_path, node.stat, node.permissions};
    if (node.belongs_to_user) {
      file.node.uid = static_cast<uint32_t>(user.uid);
      file.node.gid = static_cast<uint32_t>(user.gid);
      file.node.mode |= 0600;
    }
    std::erase_if(files, [&](const Device& other) { return other.path == file.path; });
    files.push_back(std::move(file));
  }
  return files;
}

void write_device_rules(const std::vector<Device>& files, json::Writer& out) {
  for (const Device& file : files) {
    if (file.access.empty()) continue;
    out.begin_object();
    out.member("allow", true);
    out.member("type", file.node.type == port::FileType::kBlockDevice ? "b" : "c");
    out.member("major", int64_t{file.node.device_major});
    out.member("minor", int64_t{file.node.device_minor});
    out.member("access", std::string_view(file.access));
    out.end_object();
  }
}

}  // namespace coracle::node
