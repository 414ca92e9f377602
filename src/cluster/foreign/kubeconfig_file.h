// SPDX-License-Identifier: GPL-2.0-or-later
// The current context of a kubeconfig, as a kubelet reads it.
#pragma once

#include <string>

#include "base/result.h"
#include "json/tree.h"
#include "pki/certificate.h"
#include "port/disk.h"
#include "port/net.h"

namespace coracle::cluster {

struct Kubeconfig {
  port::Endpoint server;
  std::string server_name;  // that its certificate must have
  std::string ca_pem;
  pki::KeyAndCertificate client;  // may be empty
  std::string token;              // likewise
};

// Credential plugins, proxies and unverified servers are refused by name.
Result<Kubeconfig> read_kubeconfig(port::Disk& disk, const std::string& path);

// Its two steps, for a caller that merges files or runs plugins.
struct KubeconfigEntries {
  json::Node context;
  json::Node cluster;
  json::Node user;
};
Result<KubeconfigEntries> find_current_context(json::Node root);
// Relative paths start at `directory`, which is empty or ends with a slash.
Result<Kubeconfig> read_kubeconfig_entries(port::Disk& disk,
                                           const std::string& directory,
                                           const KubeconfigEntries& entries);

}  // namespace coracle::cluster
