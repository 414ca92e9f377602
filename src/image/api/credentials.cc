// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/api/credentials.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/sort.h"
#include "image/api/go_json.h"
#include "pki/digest.h"

namespace coracle::node {
namespace {

// A pattern with "*" wildcards against one label of a host name.
bool matches_label(std::string_view pattern, std::string_view label) {
  const std::vector<std::string_view> pieces = split(pattern, '*');
  if (pieces.size() == 1) return pattern == label;
  if (!label.starts_with(pieces.front())) return false;
  label.remove_prefix(pieces.front().size());
  for (size_t i = 1; i + 1 < pieces.size(); ++i) {
    const size_t at = label.find(pieces[i]);
    if (at == std::string_view::npos) return false;
    label.remove_prefix(at + pieces[i].size());
  }
  return label.ends_with(pieces.back());
}

std::string_view port_of(std::string_view domain) {
  const size_t colon = domain.rfind(':');
  return colon == std::string_view::npos || domain.ends_with(']') ? "" : domain.substr(colon);
}

bool matches_domain(std::string_view pattern, std::string_view domain) {
  const size_t port_size = port_of(domain).size();
  if (port_of(pattern) != port_of(domain)) return false;
  return std::ranges::equal(split(pattern.substr(0, pattern.size() - port_size), '.'),
                            split(domain.substr(0, domain.size() - port_size), '.'), matches_label);
}

// "https://index.docker.io/v1/" -> "docker.io"
std::string normal_registry(std::string_view key) {
  key = trim(key);
  if (const size_t scheme = key.find("://"); scheme != std::string_view::npos)
    key.remove_prefix(scheme + 3);
  const size_t slash = std::min(key.find('/'), key.size());
  std::string_view path = key.substr(slash);
  if (path == "/v1" || path == "/v2" || path.starts_with("/v1/") || path.starts_with("/v2/"))
    path.remove_prefix(3);
  return join({canonical_domain(key.substr(0, slash)), path == "/" ? "" : path});
}

}  // namespace

std::string canonical_domain(std::string_view domain) {
  std::string name = lower_case(domain);
  return name == "index.docker.io" || name == "registry-1.docker.io" ? "docker.io" : name;
}

bool Credential::empty() const {
  return username.empty() && password.empty() && identity_token.empty() && registry_token.empty();
}

Result<> Credential::set_encoded(std::string_view auth) {
  std::string encoded(trim(auth));
  std::erase_if(encoded, [](char c) { return c == '\n' || c == '\r'; });  // base64(1) wraps lines
  encoded.append((4 - encoded.size() % 4) % 4, '=');
  const std::string decoded = from_base64(encoded).value_or("");
  const size_t colon = decoded.find(':');
  if (colon == std::string::npos)
    return fail(Code::kBadRequest, "auth must be base64(username:password)");
  username = decoded.substr(0, colon);
  password = decoded.substr(colon + 1);
  return {};
}

std::string Credential::hash() const {
  std::string framed;
  for (const std::string* part : {&username, &password, &identity_token, &registry_token})
    framed += join({std::to_string(part->size()), ":", *part});
  return hex(pki::sha256(framed));
}

bool PullSecret::matches(std::string_view domain, std::string_view path) const {
  const std::string_view key = registry;
  const size_t slash = std::min(key.find('/'), key.size());
  return matches_domain(key.substr(0, slash), canonical_domain(domain)) &&
         join({"/", path}).starts_with(key.substr(slash));
}

std::vector<std::string> PullSecret::grant_keys() const {
  return {"credential:" + credential.hash(), join({kSecretKeyPrefix, secret_uid})};
}

Result<std::vector<PullSecret>> read_pull_secret(json::Node secret) {
  const std::string_view type = secret["type"].string();
  const bool is_legacy = type == "kubernetes.io/dockercfg";
  if (!is_legacy && type != "kubernetes.io/dockerconfigjson")
    return fail(Code::kBadRequest,
                join({"its type is ", type, ", not kubernetes.io/dockerconfigjson"}));
  const std::string_view key = is_legacy ? ".dockercfg" : ".dockerconfigjson";
  json::Tree tree;
  const Result<json::Node> root =
      tree.parse(from_base64(secret["data"][key].string()).value_or(""));
  // The parser's message could quote a password.
  if (!root) return fail(Code::kBadRequest, join({key, " is not valid JSON"}));
  std::vector<PullSecret> all;
  for (const json::Node entry : is_legacy ? *root : go_field(*root, "auths")) {
    PullSecret found{
        normal_registry(entry.key()), std::string(secret["metadata"]["uid"].string()), {}};
    Credential& credential = found.credential;
    credential.username = go_field(entry, "username").string();
    credential.password = go_field(entry, "password").string();
    credential.identity_token = go_field(entry, "identitytoken").string();
    credential.registry_token = go_field(entry, "registrytoken").string();
    if (const std::string_view auth = go_field(entry, "auth").string(); !auth.empty())
      TRY(credential.set_encoded(auth).with(entry.key()));
    if (!credential.empty()) all.push_back(std::move(found));
  }
  if (all.empty())
    return fail(Code::kBadRequest,
                join({key, " contains no credentials (credential helpers are not supported)"}));
  sort(all, [](const PullSecret& a, const PullSecret& b) { return a.registry > b.registry; });
  return all;
}

}  // namespace coracle::node
