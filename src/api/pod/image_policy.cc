// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/image_policy.h"

#include <algorithm>

#include "api/guards.h"
#include "api/pod/image_name.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "json/utf8.h"

namespace coracle::api {

namespace {

constexpr size_t kImagePolicyBytesMax = 16 * 1024;
constexpr size_t kKeysOfRuleMax = 8;

// One spelling for all that certainly mean the same registry.
std::string normal_registry(std::string_view domain) {
  const size_t colon = domain.ends_with(']') ? domain.npos : domain.rfind(':');
  const uint64_t port =
      colon == domain.npos ? 443 : parse_unsigned(domain.substr(colon + 1)).value_or(0);
  std::string host = lower_case(domain.substr(0, colon));
  while (host.ends_with('.'))
    host.pop_back();
  if (host.starts_with('[')) {
    if (const std::optional<Ip> address = parse_ip(host.substr(1, host.size() - 2)))
      host = join({"[", address->text(), "]"});
  }
  if (has_word("index.docker.io registry-1.docker.io registry.hub.docker.com", ' ', host))
    host = "docker.io";
  return port == 443 ? host : join({host, ":", std::to_string(port)});
}

std::string normal_repository(const ImageReference& reference) {
  const std::string registry = normal_registry(reference.domain);
  const bool is_official = registry == "docker.io" && reference.path.find('/') == std::string::npos;
  return join({registry, is_official ? "/library/" : "/", reference.path});
}

// A pattern must name its registry: "example.com" alone would be an image of Docker Hub.
Result<std::string> normal_pattern(std::string_view pattern) {
  if (pattern == "*") return std::string(pattern);
  constexpr std::string_view kAnyPath = "a/a";
  const bool is_prefix = pattern.ends_with("/*");
  const Result<ImageReference> reference = parse_image_reference(
      is_prefix ? join({pattern.substr(0, pattern.size() - 1), kAnyPath}) : std::string(pattern));
  const size_t slash = pattern.find('/');
  if (!reference || !reference->tag.empty() || !reference->digest.empty() ||
      slash == pattern.npos ||
      normal_registry(pattern.substr(0, slash)) != normal_registry(reference->domain))
    return fail(
        Code::kInvalid,
        join(
            {"invalid pattern \"", pattern.substr(0, 256),
             "\": use REGISTRY/REPOSITORY without a tag, a prefix of it that ends with /*, or *"}));
  std::string normal = normal_repository(*reference);
  if (is_prefix) normal.replace(normal.size() - kAnyPath.size(), kAnyPath.size(), "*");
  return normal;
}

// 0: it does not match.
size_t specificity(std::string_view pattern, std::string_view repository) {
  if (!pattern.ends_with('*')) return pattern == repository ? SIZE_MAX : 0;
  return repository.starts_with(pattern.substr(0, pattern.size() - 1)) ? pattern.size() : 0;
}

}  // namespace

bool is_image_policy(const Kind& kind, std::string_view ns, std::string_view name) {
  return &kind == &kConfigMap && name == kImagePolicyName && ns == kImagePolicyNamespace;
}

bool is_image_policy(const Object& object) {
  return is_image_policy(object.kind(), object.ns(), object.name());
}

Result<ImagePolicy> ImagePolicy::parse(json::Node config_map) {
  const json::Node data = config_map["data"];
  if (config_map["binaryData"].size() > 0 ||
      (data && json::write(data).size() > kImagePolicyBytesMax))
    return fail(Code::kInvalid, "an image policy is at most 16 KiB of text in UTF-8");
  ImagePolicy policy;
  for (const json::Node entry : data)
    TRY(policy.add_entry(data, entry).with(entry.key()));
  return policy;
}

Result<> ImagePolicy::add_entry(json::Node data, json::Node entry) {
  const std::string_view key = entry.key();
  Rule rule;
  if (key != "unsigned") {
    const std::string_view name = key.substr(0, key.rfind('.'));
    const json::Node keys = data[join({name, ".pub"})];
    const json::Node patterns = data[join({name, ".repositories"})];
    if (!keys || !patterns || (entry != keys && entry != patterns) ||
        keys.string().find("CERTIFICATE-----") != std::string_view::npos)
      return fail(Code::kInvalid,
                  "expected pairs of NAME.repositories and NAME.pub with public keys; keyless "
                  "signatures and certificates are not supported");
    if (entry == patterns) return {};
    rule.keys = TRY(pki::public_keys_from_pem(TRY(json::utf8_text(keys.string()))));
    if (rule.keys.size() > kKeysOfRuleMax) return fail(Code::kInvalid, "the limit is 8 keys");
    entry = patterns;
  }
  std::string words(entry.string());
  std::ranges::replace_if(
      words, [](char c) { return c == '\n' || c == '\r' || c == '\t' || c == ','; }, ' ');
  for (const std::string_view word : split(words, ' ')) {
    if (!word.empty()) rule.patterns.push_back(TRY(normal_pattern(word)));
  }
  if (rule.patterns.empty()) return fail(Code::kInvalid, "its list of repositories is empty");
  rules_.push_back(std::move(rule));
  return {};
}

Result<ImagePolicy> ImagePolicy::of(const State& state) {
  const ObjectRef object =
      TRY(find_guard(state, kConfigMap, kImagePolicyNamespace, kImagePolicyName)
              .with("the image policy cannot be read"));
  if (!object) return ImagePolicy();
  json::Tree tree;
  return parse(object->parse(tree)).with("invalid image policy");
}

SigningKeys ImagePolicy::keys_for(std::string_view reference) const {
  if (rules_.empty()) return {};
  const Result<ImageReference> parsed = parse_image_reference(reference);
  const std::string repository = parsed ? normal_repository(*parsed) : std::string();
  SigningKeys keys;
  size_t best = 1;
  for (const Rule& rule : rules_) {
    size_t rank = 0;
    for (const std::string& pattern : rule.patterns)
      rank = std::max(rank, specificity(pattern, repository));
    if (rank < best) continue;
    if (rank > best) keys.clear();
    best = rank;
    for (pki::PublicKey key : rule.keys)
      keys.push_back(std::move(key));
  }
  return keys;
}

}  // namespace coracle::api
