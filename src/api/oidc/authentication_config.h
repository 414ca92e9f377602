// SPDX-License-Identifier: GPL-2.0-or-later
// Upstream's AuthenticationConfiguration, validated and with its CEL expressions compiled. It may
// have the further field `signingAlgorithms`, which holds the option oidc-signing-algs.
#pragma once

#include <string>
#include <vector>

#include "cel/expression.h"
#include "json/tree.h"

namespace coracle::api {

class AuthenticationConfig {
 public:
  // Once. After an error, nothing else may be called.
  Result<> read(std::string_view text);

  std::string text() const { return json::write(tree_.root()); }
  json::Node authenticators() const { return tree_.root()["jwt"]; }
  bool allows_algorithm(std::string_view name) const;
  // `source` is a field of an authenticator. Null if that is absent or empty.
  const cel::Expression* expression(json::Node source) const;

 private:
  Result<> read_authenticator(json::Node authenticator);
  Result<> read_mapping(json::Node mapping);
  Result<> read_extra(json::Node list);
  Result<> read_claim_rule(json::Node rule);
  Result<> compile(json::Node source, std::string_view variable, cel::Type wanted);
  bool reads_claim(json::Node source, std::string_view claim) const;

  json::Tree tree_;
  std::vector<cel::Expression> expressions_;
};

}  // namespace coracle::api
