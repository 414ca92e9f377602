// SPDX-License-Identifier: GPL-2.0-or-later
// A CRI runtime creates no sandbox without a CNI plugin that reports an address. Ours only reports
// the one that the agent has chosen. The agent connects the namespace afterwards, as for crun, so
// that NetworkPolicy is in force before the Pod's first packet.
#pragma once

#include <string>
#include <vector>

#include "json/tree.h"
#include "port/disk.h"
#include "port/links.h"

namespace coracle::node {

struct CniDirectories {
  std::string programs;
  std::string configuration;
};

// `settings` is the member "cni" of containerd's configuration; without it CNI's default
// directories are used.
CniDirectories cni_directories(json::Node settings);

// Files that are up to date are not written.
Result<> install_cni_plugin(port::Disk& disk,
                            const CniDirectories& directories,
                            const std::string& run_directory);

// The path that the runtime has passed to the plugin for the Pod's current sandbox, or nothing.
std::string cni_network_namespace(port::Disk& disk, const std::string& pod_run_directory);
// What the plugin will answer for a Pod.
Result<> save_cni_result(port::Disk& disk,
                         const std::string& pod_run_directory,
                         const std::vector<port::PodAddress>& addresses);

}  // namespace coracle::node
