// SPDX-License-Identifier: GPL-2.0-or-later
// Which repositories need a cosign signature, and by which keys: the ConfigMap
// kube-system/coracle-image-policy (docs/images.md). Servers validate it, and nodes enforce it.
#pragma once

#include <string>
#include <vector>

#include "api/client.h"
#include "pki/public_key.h"

namespace coracle::api {

inline constexpr const char* kImagePolicyNamespace = "kube-system";
inline constexpr const char* kImagePolicyName = "coracle-image-policy";

bool is_image_policy(const Kind& kind, std::string_view ns, std::string_view name);
bool is_image_policy(const Object& object);

using SigningKeys = std::vector<pki::PublicKey>;  // A signature by any of them will do.

class ImagePolicy {
 public:
  static Result<ImagePolicy> parse(json::Node config_map);
  static Result<ImagePolicy> of(const State& state);  // One that cannot be read is an error.

  // Those of the most specific pattern that matches; empty: no signature is needed. What is not a
  // reference matches only "*".
  SigningKeys keys_for(std::string_view reference) const;

 private:
  struct Rule {
    std::vector<std::string> patterns;  // in normal form
    SigningKeys keys;
  };

  Result<> add_entry(json::Node data, json::Node entry);

  std::vector<Rule> rules_;
};

}  // namespace coracle::api
