// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/oidc/claim_mapping.h"

#include <algorithm>

#include "api/certificate_signers.h"
#include "base/bytes.h"
#include "cel/evaluation.h"

namespace coracle::api {

namespace {

constexpr double kNotBeforeLeewaySeconds = 60;
constexpr size_t kMappedBytesMax = 128 * 1024;

Error refused_token(std::initializer_list<std::string_view> why) {
  return fail(Code::kUnauthorized, join(why));
}

bool has_audience(json::Node stated, json::Node accepted) {
  for (const json::Node wanted : accepted) {
    if (json::equal(stated, wanted)) return true;
    for (const json::Node each : stated) {
      if (stated.is_array() && json::equal(each, wanted)) return true;
    }
  }
  return false;
}

// These texts become headers of requests to aggregated API servers, which trim them.
bool is_header_text(std::string_view text) {
  return trim(text) == text &&
         std::ranges::none_of(text, [](char c) { return static_cast<uint8_t>(c) < ' '; });
}

// All expressions for one token share one cost limit.
class ClaimMapper {
 public:
  ClaimMapper(const AuthenticationConfig& config, json::Node claims)
      : config_(config),
        claims_(claims) {
    evaluation_.bind("claims", evaluation_.read(claims));
  }

  Result<> check_rules(json::Node rules);
  Result<OidcUser> map(json::Node mappings);
  void bind_user(const OidcUser& user);

 private:
  cel::Value value_of(json::Node mapping);
  Result<std::string> text_of(json::Node mapping, const cel::Value& value);
  Result<std::vector<std::string>> texts_of(json::Node mapping);

  const AuthenticationConfig& config_;
  const json::Node claims_;
  json::Tree user_tree_;
  cel::Evaluation evaluation_;
  size_t bytes_ = 0;
};

Result<> ClaimMapper::check_rules(json::Node rules) {
  for (const json::Node rule : rules) {
    const cel::Value value = value_of(rule);
    if (const std::string_view claim = rule["claim"].string(); !claim.empty()) {
      if (value.type != cel::Type::kString || value.text() != rule["requiredValue"].string())
        return refused_token({"the claim ", claim, " does not have the required value"});
    } else if (!value.is_true()) {
      return refused_token(
          {"a validation rule failed: ",
           rule["message"].string(value.failed() ? value.text() : "it is not true")});
    }
  }
  return {};
}

// Null for an absent claim.
cel::Value ClaimMapper::value_of(json::Node mapping) {
  const json::Node source = mapping["key"] ? mapping["valueExpression"] : mapping["expression"];
  if (const cel::Expression* expression = config_.expression(source))
    return evaluation_.run(*expression);
  const std::string_view claim = mapping["claim"].string();
  if (claim.empty()) return {};
  if (claims_[claim]) return evaluation_.read(claims_[claim]);
  return claims_["_claim_names"][claim] ? cel::error("distributed claims are not supported")
                                        : cel::Value();
}

Result<std::string> ClaimMapper::text_of(json::Node mapping, const cel::Value& value) {
  const std::string_view what = mapping["key"].string(mapping.key());
  if (value.type != cel::Type::kString)
    return refused_token(
        {what, ": ", value.failed() ? value.text() : "the value is missing or not a string"});
  if (value.text().empty()) return std::string();
  std::string text = join({mapping["prefix"].string(), value.text()});
  bytes_ += text.size() + what.size() + 32;
  if (bytes_ > kMappedBytesMax) return refused_token({"the user's attributes exceed 128 KiB"});
  if (!is_header_text(text))
    return refused_token({what, ": the value has a control character or surrounding spaces"});
  return text;
}

Result<std::vector<std::string>> ClaimMapper::texts_of(json::Node mapping) {
  const cel::Value value = value_of(mapping);
  const cel::Value list = value.type == cel::Type::kList ? value : cel::list(&value, 1);
  std::vector<std::string> texts;
  for (cel::Elements each(evaluation_, list); each.next();) {
    if (each.value.type == cel::Type::kNull) continue;
    // One odd name in a directory must not lock its members out of their other groups.
    if (each.value.type == cel::Type::kString &&
        !is_header_text(join({mapping["prefix"].string(), each.value.text()})))
      continue;
    std::string text = TRY(text_of(mapping, each.value));
    if (!text.empty()) texts.push_back(std::move(text));
  }
  if (evaluation_.exhausted()) return refused_token({cel::kCostExceeded});
  return texts;
}

Result<OidcUser> ClaimMapper::map(json::Node mappings) {
  OidcUser user;
  const json::Node name = mappings["username"];
  user.name = TRY(text_of(name, value_of(name)));
  // Nodes and components have rights by their names alone.
  if (user.name.empty() || user.name.starts_with("system:") || user.name == kServersAsClient)
    return refused_token({"the username is empty or reserved for the cluster's components"});
  if (const json::Node verified = claims_["email_verified"];
      name["claim"].string() == "email" && verified && !verified.boolean())
    return refused_token({"the email address is not verified"});
  user.groups = TRY(texts_of(mappings["groups"]));
  if (const json::Node uid = mappings["uid"];
      !uid["claim"].string().empty() || !uid["expression"].string().empty())
    user.uid = TRY(text_of(uid, value_of(uid)));
  for (const json::Node extra : mappings["extra"]) {
    for (const std::string_view value : TRY(texts_of(extra)))
      user.extra.emplace_back(extra["key"].string(), value);
  }
  const Result<std::string> id = text_of({}, cel::text(claims_["jti"].string()));
  if (id && !id->empty())
    user.extra.emplace_back("authentication.kubernetes.io/credential-id", "JTI=" + *id);
  return user;
}

void ClaimMapper::bind_user(const OidcUser& user) {
  const json::Node root = user_tree_.make_object();
  root.set("username", user.name);
  root.set("uid", user.uid);
  const json::Node groups = root.array("groups");
  for (const std::string_view group : user.groups)
    groups.append(group);
  const json::Node extra = root.object("extra");
  for (const auto& [key, value] : user.extra)
    extra.array(key).append(value);
  evaluation_.bind("user", evaluation_.read(root));
}

}  // namespace

Result<> check_token_lifetime(json::Node claims, Wall now) {
  const auto time = static_cast<double>(now.seconds());
  const json::Node start = claims["nbf"];
  if (!claims["exp"].is_number() || (start && !start.is_number()))
    return refused_token({"exp or nbf is not a number"});
  const bool has_expired = claims["exp"].number() <= time;
  if (!has_expired && start.number() <= time + kNotBeforeLeewaySeconds) return {};
  return refused_token({has_expired ? "it has expired" : "it is not valid yet",
                        "; the cluster time is ", rfc3339(now)});
}

Result<OidcUser> map_claims(const AuthenticationConfig& config,
                            json::Node authenticator,
                            json::Node claims) {
  if (!has_audience(claims["aud"], authenticator["issuer"]["audiences"]))
    return refused_token({"it is for another audience"});
  ClaimMapper mapper(config, claims);
  TRY(mapper.check_rules(authenticator["claimValidationRules"]));
  Result<OidcUser> user = mapper.map(authenticator["claimMappings"]);
  if (!user) return user;
  mapper.bind_user(*user);
  TRY(mapper.check_rules(authenticator["userValidationRules"]));
  return user;
}

}  // namespace coracle::api
