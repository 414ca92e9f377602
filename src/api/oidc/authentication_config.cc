// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/oidc/authentication_config.h"

#include "api/crd/rules.h"
#include "api/oidc/web_token.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "cel/checker.h"
#include "json/strict.h"

namespace coracle::api {

namespace {

constexpr size_t kIssuersMax = 8;
constexpr size_t kAuthenticationBytesMax = 32 * 1024;  // The settings hold a copy for each server.

Error bad_authentication(const char* why) {
  return fail_with_literal(Code::kBadRequest, why);
}

bool is_issuer_url(std::string_view url) {
  constexpr std::string_view kScheme = "https://";
  if (!url.starts_with(kScheme) || url.find_first_of("?# \t\r\n") != url.npos) return false;
  url.remove_prefix(kScheme.size());
  const std::string_view host = url.substr(0, url.find('/'));
  return !host.empty() && host.find('@') == host.npos;
}

Result<> check_issuer(json::Node issuer) {
  TRY(json::check_fields(
      issuer, "url:s discoveryURL:s certificateAuthority:s audiences:S audienceMatchPolicy:s"));
  const std::string_view url = issuer["url"].string();
  const std::string_view discovery = issuer["discoveryURL"].string();
  if (!is_issuer_url(url) || (!discovery.empty() && !is_issuer_url(discovery)))
    return bad_authentication("a URL must begin with https:// and have no user, query or fragment");
  if (discovery == url) return bad_authentication("discoveryURL must be different from url");
  if (url == "https://kubernetes.default.svc.cluster.local")
    return bad_authentication("url must not be the issuer of ServiceAccount tokens");
  const std::string_view ca = issuer["certificateAuthority"].string();
  if (!ca.empty() &&
      (ca.find("-----BEGIN CERTIFICATE-----") == ca.npos || ca.find("PRIVATE KEY") != ca.npos))
    return bad_authentication(
        "the certificate authority must be PEM certificates, without a private key");
  const json::Node audiences = issuer["audiences"];
  if (audiences.size() == 0) return bad_authentication("audiences is required");
  for (const json::Node audience : audiences) {
    if (audience.string().empty()) return bad_authentication("an audience must not be empty");
  }
  const std::string_view policy = issuer["audienceMatchPolicy"].string();
  if (policy != "MatchAny" && (!policy.empty() || audiences.size() > 1))
    return bad_authentication("audienceMatchPolicy must be MatchAny, or absent for one audience");
  return {};
}

bool is_extra_key(std::string_view key) {
  const size_t slash = key.find('/');
  if (slash == key.npos || slash + 1 == key.size() || key != lower_case(key)) return false;
  const std::string domain = join({".", key.substr(0, slash)});
  return dns1123_subdomain_problem(key.substr(0, slash)).empty() && !domain.ends_with(".k8s.io") &&
         !domain.ends_with(".kubernetes.io");
}

bool selects_claim(const cel::Term& term, std::string_view claim) {
  if ((term.op == cel::Op::kMember || term.op == cel::Op::kHas) && term.text == claim &&
      term.first->op == cel::Op::kName && term.first->text == "claims")
    return true;
  for (const cel::Term* each = term.first; each != nullptr; each = each->next) {
    if (selects_claim(*each, claim)) return true;
  }
  return false;
}

}  // namespace

Result<> AuthenticationConfig::read(std::string_view text) {
  const json::Node root = TRY(json::parse_strict(tree_, text));
  if (root["kind"].string() != "AuthenticationConfiguration" ||
      !has_word("apiserver.config.k8s.io/v1 apiserver.config.k8s.io/v1beta1 "
                "apiserver.config.k8s.io/v1alpha1",
                ' ', root["apiVersion"].string("-")))
    return bad_authentication(
        "expected the kind AuthenticationConfiguration of apiserver.config.k8s.io/v1");
  TRY(json::check_fields(root, "apiVersion:s kind:s jwt:O signingAlgorithms:s"));
  if (root["jwt"].size() > kIssuersMax || json::write(root).size() > kAuthenticationBytesMax)
    return bad_authentication("the limits are 8 issuers and 32 KiB, including CA certificates");
  for (const std::string_view name : split(root["signingAlgorithms"].string("RS256"), ',')) {
    if (name.empty() || !has_word(kWebTokenAlgorithms, ',', name))
      return fail(Code::kBadRequest, join({"unsupported signing algorithm \"", name, "\": use ",
                                           kWebTokenAlgorithms}));
  }
  size_t index = 0;
  for (const json::Node each : root["jwt"])
    TRY(read_authenticator(each).with(join({"jwt[", std::to_string(index++), "]"})));
  return {};
}

Result<> AuthenticationConfig::read_authenticator(json::Node authenticator) {
  TRY(json::check_fields(authenticator,
                         "issuer:o claimValidationRules:O claimMappings:o userValidationRules:O"));
  TRY(check_issuer(authenticator["issuer"]).with("issuer"));
  for (json::Node other = authenticator.next(); other; other = other.next()) {
    if (json::equal(other["issuer"]["url"], authenticator["issuer"]["url"]))
      return bad_authentication("another authenticator has the same issuer.url");
  }
  const json::Node mappings = authenticator["claimMappings"];
  TRY(json::check_fields(mappings, "username:o groups:o uid:o extra:O"));
  for (const json::Node each : mappings)
    TRY((each.key() == "extra" ? read_extra(each) : read_mapping(each))
            .with(join({"claimMappings.", each.key()})));
  const json::Node name = mappings["username"]["expression"];
  if (name.string().empty() && mappings["username"]["claim"].string().empty())
    return bad_authentication("claimMappings.username needs a claim or an expression");
  bool checks_email = reads_claim(name, "email_verified");
  for (const json::Node each : mappings["extra"])
    checks_email = checks_email || reads_claim(each["valueExpression"], "email_verified");
  for (const json::Node rule : authenticator["claimValidationRules"]) {
    TRY(read_claim_rule(rule).with("claimValidationRules"));
    checks_email = checks_email || reads_claim(rule["expression"], "email_verified");
  }
  if (reads_claim(name, "email") && !checks_email)
    return bad_authentication(
        "the username uses claims.email, so an expression must use claims.email_verified");
  for (const json::Node rule : authenticator["userValidationRules"]) {
    TRY(json::check_fields(rule, "expression:s message:s"));
    TRY(compile(rule["expression"], "user", cel::Type::kBool).with("userValidationRules"));
  }
  return {};
}

Result<> AuthenticationConfig::read_mapping(json::Node mapping) {
  const bool is_uid = mapping.key() == "uid";
  TRY(json::check_fields(mapping,
                         is_uid ? "claim:s expression:s" : "claim:s expression:s prefix:s"));
  const bool has_claim = !mapping["claim"].string().empty();
  const bool has_prefix = mapping["prefix"].is_string();
  if (!mapping["expression"].string().empty()) {
    if (has_claim || has_prefix) return bad_authentication("expression excludes claim and prefix");
    return compile(mapping["expression"], "claims",
                   mapping.key() == "groups" ? cel::Type::kList : cel::Type::kString);
  }
  if (has_claim && !has_prefix && !is_uid)
    return bad_authentication("claim needs a prefix, which may be \"\"");
  return {};
}

Result<> AuthenticationConfig::read_extra(json::Node list) {
  for (const json::Node each : list) {
    TRY(json::check_fields(each, "key:s valueExpression:s"));
    if (!is_extra_key(each["key"].string()))
      return bad_authentication(
          "a key must be like example.org/name, in lower case and outside k8s.io and "
          "kubernetes.io");
    for (json::Node other = each.next(); other; other = other.next()) {
      if (json::equal(other["key"], each["key"])) return bad_authentication("a key is given twice");
    }
    TRY(compile(each["valueExpression"], "claims", cel::Type::kList));
  }
  return {};
}

Result<> AuthenticationConfig::read_claim_rule(json::Node rule) {
  TRY(json::check_fields(rule, "claim:s requiredValue:s expression:s message:s"));
  const auto has = [rule](std::string_view field) { return !rule[field].string().empty(); };
  if (has("claim") ? has("expression") || has("message")
                   : has("requiredValue") || !has("expression"))
    return bad_authentication(
        "a rule has either claim and requiredValue, or expression and message");
  return has("claim") ? Result<>() : compile(rule["expression"], "claims", cel::Type::kBool);
}

// Where a list is wanted, a string or null will do.
Result<> AuthenticationConfig::compile(json::Node source,
                                       std::string_view variable,
                                       cel::Type wanted) {
  if (source.string().empty()) return bad_authentication("the expression is missing");
  cel::Expression parsed = TRY(cel::Expression::parse(source.string(), kRuleFunctions));
  cel::Declared declared;
  if (variable == "user") {
    declared.type = cel::Type::kMap;
    declared.names = " username=+ uid=+ groups=+ extra=+";
  }
  cel::Checker checker;
  checker.declare(variable, declared);
  const cel::Type type = TRY(checker.check(parsed));
  const bool is_short_list =
      wanted == cel::Type::kList && (type == cel::Type::kString || type == cel::Type::kNull);
  if (type != wanted && type != cel::Type::kAny && !is_short_list)
    return fail(Code::kBadRequest, join({"the expression must evaluate to ", cel::type_name(wanted),
                                         ", not ", cel::type_name(type)}));
  expressions_.push_back(std::move(parsed));
  return {};
}

bool AuthenticationConfig::reads_claim(json::Node source, std::string_view claim) const {
  const cel::Expression* compiled = expression(source);
  return compiled != nullptr && selects_claim(compiled->root(), claim);
}

const cel::Expression* AuthenticationConfig::expression(json::Node source) const {
  for (const cel::Expression& each : expressions_) {
    if (each.source() == source.string()) return &each;
  }
  return nullptr;
}

bool AuthenticationConfig::allows_algorithm(std::string_view name) const {
  return !name.empty() &&
         has_word(tree_.root()["signingAlgorithms"].string(kWebTokenAlgorithms), ',', name);
}

}  // namespace coracle::api
