// SPDX-License-Identifier: GPL-2.0-or-later
// registries.yaml in the format of k3s: mirrors with rewrites, and credentials and TLS settings
// for each host.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/pod/image_name.h"
#include "http/url.h"
#include "image/api/credentials.h"
#include "port/disk.h"

namespace coracle::node {

struct RegistryHost {
  Credential credential;
  std::string ca_file;
  std::string cert_file;
  std::string key_file;
  bool insecure_skip_verify = false;
};

// One place to ask for a repository.
struct RegistryEndpoint {
  http::Url base;          // its target is the API's root, such as "/v2"
  std::string repository;  // after rewriting
  std::string mirrored;    // the registry that a mirror stands for; otherwise empty
  // A loopback address for which neither a scheme nor certificates are configured. As in
  // containerd, TLS is not verified, and plain HTTP is tried next unless the port is 443.
  bool is_local_default = false;
};

class RegistryConfig {
 public:
  static Result<RegistryConfig> parse(std::string_view yaml);
  // An absent file is an empty configuration.
  static Result<RegistryConfig> read(port::Disk& disk, const std::string& path);

  // The mirrors in order, then the registry itself.
  Result<std::vector<RegistryEndpoint>> endpoints(const api::ImageReference& reference) const;
  const RegistryHost* host(const http::Url& url) const;  // null if it has no entry
  const RegistryHost* wildcard_host() const;
  // As in k3s, unknown keys and invalid endpoints are ignored. This lists the first of them.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  struct MirrorEndpoint {
    http::Url url;
    bool has_scheme = false;
  };
  struct Mirror {
    std::vector<MirrorEndpoint> endpoints;
    std::vector<std::pair<std::string, std::string>> rewrites;  // pattern and replacement
  };
  Result<> read_entry(std::string_view section, json::Node entry);
  Result<Mirror> read_mirror(json::Node node, const std::string& place);
  Result<RegistryHost> read_host(json::Node node, const std::string& place);
  Result<> check_keys(json::Node node, std::string_view known, const std::string& place);
  void ignore(const std::string& place, std::string_view what);
  bool is_local_default(const MirrorEndpoint& endpoint) const;

  std::map<std::string, Mirror> mirrors_;
  std::map<std::string, RegistryHost> hosts_;
  std::vector<std::string> warnings_;
};

}  // namespace coracle::node
