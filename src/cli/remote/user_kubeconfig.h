// SPDX-License-Identifier: GPL-2.0-or-later
// Reads kubeconfigs as kubectl does: several files merged, a chosen context, credential plugins.
#pragma once

#include <string>
#include <vector>

#include "cluster/foreign/kubeconfig_file.h"
#include "config/config.h"

namespace coracle::cli {

// The files of KUBECONFIG, or else ~/.kube/config if it exists.
std::vector<std::string> default_kubeconfigs(port::Disk& disk);

struct UserKubeconfig : cluster::Kubeconfig {
  std::string default_namespace;
};

// Of Config::kubeconfig or, if that is empty, of default_kubeconfigs().
Result<UserKubeconfig> read_user_kubeconfig(port::Disk& disk, const Config& config);
// config.kubeconfig, or this server's own file if the user has named none.
std::string kubeconfig_path(port::Disk& disk, const Config& config);

}  // namespace coracle::cli
