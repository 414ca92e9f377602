// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/bundle_devices.h"

#include <algorithm>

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
