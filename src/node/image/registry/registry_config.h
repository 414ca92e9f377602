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
#include "node/image/registry/credentials.h"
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

 private:
  struct Mirror {
    std::vector<http::Url> endpoints;
    std::vector<std::pair<std::string, std::string>> rewrites;  // pattern and replacement
  };
  static Result<Mirror> read_mirror(json::Node node);

  std::map<std::string, Mirror> mirrors_;
  std::map<std::string, RegistryHost> hosts_;
};

}  // namespace coracle::node
