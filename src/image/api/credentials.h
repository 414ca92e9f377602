// SPDX-License-Identifier: GPL-2.0-or-later
// Registry credentials, and how they are found in a Pod's imagePullSecrets.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "json/tree.h"

namespace coracle::node {

struct Credential {
  std::string username;
  std::string password;
  std::string identity_token;  // an OAuth 2 refresh token
  std::string registry_token;  // a bearer token, sent as it is

  bool empty() const;
  // Sets username and password from base64("username:password").
  Result<> set_encoded(std::string_view auth);
  std::string hash() const;
};

// One entry of a Docker config in a Secret.
// Grant keys that begin so hold the UID of a Secret, and nothing that is derived from a password.
inline constexpr std::string_view kSecretKeyPrefix = "secret:";

struct PullSecret {
  std::string registry;  // the entry's key, normalized: "*.example.com:5000/team"
  std::string secret_uid;
  Credential credential;

  // As the kubelet matches: the host label by label with wildcards, the port exactly, and the path
  // as a prefix.
  bool matches(std::string_view domain, std::string_view path) const;
  // A pulled image is granted to these keys. The Secret's UID is one of them, so that rotating a
  // password does not lock a Pod out of an image while the registry is unreachable.
  std::vector<std::string> grant_keys() const;
};

// Reads a Secret of type kubernetes.io/dockerconfigjson or kubernetes.io/dockercfg. The most
// specific entry comes first.
Result<std::vector<PullSecret>> read_pull_secret(json::Node secret);

// "docker.io" for each of Docker Hub's names; any other domain in lower case.
std::string canonical_domain(std::string_view domain);

}  // namespace coracle::node
