// SPDX-License-Identifier: GPL-2.0-or-later
// Puts a container's devices into its OCI bundle.
#pragma once

#include <string_view>
#include <vector>

#include "json/writer.h"
#include "node/api/container_devices.h"
#include "node/host/options.h"
#include "node/host/users.h"
#include "node/runtime/devices.h"
#include "node/runtime/environment.h"
#include "storage/node/volumes/volumes.h"

namespace coracle::node {

// Of the container that is being started.
ContainerDevices devices_of(const AgentOptions& options,
                            std::string_view pod_uid,
                            std::string_view container);

// As with the kubelet, the container's own variables and mounts win.
void add_device_variables(const ContainerDevices& devices, Variables& variables);
void add_device_mounts(const ContainerDevices& devices, std::vector<BindMount>& mounts);
// A privileged container also gets all devices of the host.
std::vector<Device> device_files(const ContainerDevices& devices,
                                 port::Disk& disk,
                                 json::Node container,
                                 const ProcessUser& user);
// Resolves the CDI devices, and gives the user their groups. It blocks.
Result<> add_cdi_devices(port::Disk& disk, ContainerDevices& devices, ProcessUser& user);
void add_cdi_environment(const ContainerDevices& devices, std::vector<std::string>& environment);
std::string oci_hooks(const ContainerDevices& devices);  // in JSON; empty if there are none
// Items of linux.resources.devices.
void write_device_rules(const std::vector<Device>& files, json::Writer& out);
// If a hook may write to the root, as NVIDIA's does, this adds a last one that makes it read-only.
bool protect_root_after_hooks(ContainerDevices& devices, const std::string& root);

}  // namespace coracle::node
