// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/oidc/oidc_options.h"

#include <algorithm>
#include <utility>

#include "api/oidc/authentication_config.h"
#include "base/bytes.h"
#include "cluster/settings/settings.h"
#include "config/option_values.h"

namespace coracle::cluster {

namespace {

constexpr size_t kOidcFileBytesMax = 512 * 1024;

void put_claim_mappings(const Config& config, json::Node mappings) {
  const std::string claim = config.oidc_username_claim.empty() ? "sub" : config.oidc_username_claim;
  std::string prefix = config.oidc_username_prefix;
  if (prefix.empty() && claim != "email") prefix = config.oidc_issuer_url + "#";
  if (prefix == "-") prefix.clear();
  mappings.object("username").set("claim", claim);
  mappings.object("username").set("prefix", prefix);
  mappings.object("groups").set("claim", config.oidc_groups_claim);
  mappings.object("groups").set("prefix", config.oidc_groups_prefix);
}

Result<std::string> configuration_of_flags(const Config& config, port::Disk& disk) {
  if (config.oidc_issuer_url.empty() || config.oidc_client_id.empty())
    return fail(Code::kBadRequest, "both oidc-issuer-url and oidc-client-id are required");
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("apiVersion", "apiserver.config.k8s.io/v1");
  root.set("kind", "AuthenticationConfiguration");
  root.set("signingAlgorithms",
           config.oidc_signing_algs.empty() ? "RS256" : config.oidc_signing_algs);
  const json::Node authenticator = root.array("jwt").append_object();
  const json::Node issuer = authenticator.object("issuer");
  issuer.set("url", config.oidc_issuer_url);
  issuer.array("audiences").append(config.oidc_client_id);
  if (!config.oidc_ca_file.empty()) {
    const std::string pem = TRY(disk.read_file(config.oidc_ca_file, kOidcFileBytesMax));
    if (pem.empty()) return fail(Code::kBadRequest, "oidc-ca-file is empty");
    issuer.set("certificateAuthority", pem);
  }
  put_claim_mappings(config, authenticator.object("claimMappings"));
  for (const std::string_view pair : config.oidc_required_claim) {
    const size_t equals = pair.find('=');
    if (equals == pair.npos)
      return fail(Code::kBadRequest, "oidc-required-claim must be CLAIM=VALUE");
    const json::Node rule = authenticator.array("claimValidationRules").append_object();
    rule.set("claim", trim(pair.substr(0, equals)));
    rule.set("requiredValue", trim(pair.substr(equals + 1)));
  }
  return json::write(root);
}

Result<std::string> checked_configuration(const Result<std::string>& text) {
  if (!text) return text;
  api::AuthenticationConfig parsed;
  TRY(parsed.read(*text));
  return parsed.text();
}

}  // namespace

Result<> resolve_oidc_options(Config& config, port::Disk& disk) {
  const std::string path = std::exchange(config.authentication_config, {});
  const bool names_file = std::erase(config.given, kAuthenticationConfig) > 0;
  const bool names_flag = std::ranges::any_of(
      config.given, [](std::string_view name) { return name.starts_with("oidc-"); });
  if (!names_file && !names_flag) return {};
  for (const std::string& skipped : config.skipped) {  // It may have been a restriction.
    if (names_flag && skipped.find("\"oidc") != std::string::npos)
      return fail(Code::kBadRequest, "the oidc-* options are not applied while one is misspelled");
  }
  const bool clears_flags = config.oidc_issuer_url.empty() && is_given(config, "oidc-issuer-url");
  if (names_flag && !clears_flags) {
    if (!path.empty())
      return fail(Code::kBadRequest,
                  "authentication-config and the oidc-* options exclude each other");
    config.authentication_config =
        TRY(checked_configuration(configuration_of_flags(config, disk)).with("oidc-* options"));
  } else if (!path.empty()) {
    config.authentication_config = TRY(
        checked_configuration(disk.read_file(path, kOidcFileBytesMax)).with(kAuthenticationConfig));
  }
  config.given.emplace_back(kAuthenticationConfig);
  return {};
}

}  // namespace coracle::cluster
