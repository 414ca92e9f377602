// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/api/registry_config.h"

#include "base/bytes.h"
#include "base/ip.h"
#include "cel/regex.h"

namespace coracle::node {
namespace {

constexpr size_t kFileBytesMax = 1024 * 1024;
constexpr size_t kWarningsMax = 8;
constexpr std::string_view kAuthKeys = "username,password,auth,token,identity_token";

// An absent or null node is an empty mapping.
Result<> check_mapping(json::Node node) {
  if (!node || node.is_null() || node.is_object()) return {};
  return fail(Code::kBadRequest, "must be a YAML mapping");
}

Result<std::string> text_of(json::Node node) {
  if (node && !node.is_null() && !node.is_string())
    return fail(Code::kBadRequest, join({node.key(), ": must be a single value"}));
  return std::string(node.string());
}

Result<bool> boolean_of(json::Node node) {
  const std::string word = lower_case(TRY(text_of(node)));
  if (word.empty() || has_word("false,no,off,n", ',', word)) return false;
  if (has_word("true,yes,on,y", ',', word)) return true;
  return fail(Code::kBadRequest, join({node.key(), ": must be true or false"}));
}

Result<http::Url> parse_endpoint(std::string_view text) {
  const bool has_scheme = text.find("://") != std::string_view::npos;
  http::Url url = TRY(http::parse_url(join({has_scheme ? "" : "https://", text})));
  if (!url.user_info.empty() || url.target.find('?') != std::string::npos)
    return fail(Code::kBadRequest,
                "the URL must have no user and no query; set credentials under configs");
  while (url.target.ends_with('/'))
    url.target.pop_back();
  if (url.target.empty()) url.target = "/v2";
  if (canonical_domain(url.host) == "docker.io") url.host = "registry-1.docker.io";
  return url;
}

// The key of a registry: "*", or a host with an optional port. A URL is accepted too.
Result<std::string> registry_key(std::string_view written) {
  if (written == "*") return std::string(written);
  const http::Url url = TRY(parse_endpoint(written));
  if (url.target != "/v2") return fail(Code::kBadRequest, "the key must be a host, without a path");
  return canonical_domain(url.authority());
}

Result<Credential> read_auth(json::Node auth) {
  Credential credential;
  credential.username = TRY(text_of(auth["username"]));
  credential.password = TRY(text_of(auth["password"]));
  credential.identity_token = TRY(text_of(auth["identity_token"]));
  credential.registry_token = TRY(text_of(auth["token"]));
  const std::string encoded = TRY(text_of(auth["auth"]));
  if (credential.username.empty() && !encoded.empty()) TRY(credential.set_encoded(encoded));
  return credential;
}

Result<> read_tls(json::Node tls, RegistryHost& host) {
  host.ca_file = TRY(text_of(tls["ca_file"]));
  host.cert_file = TRY(text_of(tls["cert_file"]));
  host.key_file = TRY(text_of(tls["key_file"]));
  host.insecure_skip_verify = TRY(boolean_of(tls["insecure_skip_verify"]));
  if (host.cert_file.empty() != host.key_file.empty())
    return fail(Code::kBadRequest, "cert_file and key_file must be given together");
  return {};
}

template <class Value>
const Value* lookup(const std::map<std::string, Value>& map, const std::string& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

}  // namespace

void RegistryConfig::ignore(const std::string& place, std::string_view what) {
  if (warnings_.size() < kWarningsMax)
    warnings_.push_back(join({place, place.empty() ? "" : ": ", "ignored ", what}));
}

// `known` is a comma-separated list.
Result<> RegistryConfig::check_keys(json::Node node,
                                    std::string_view known,
                                    const std::string& place) {
  for (const json::Node member : node) {
    if (!has_word(known, ',', member.key()))
      ignore(place, join({"the unknown key \"", member.key(), "\" (known keys: ", known, ")"}));
  }
  return check_mapping(node);
}

Result<RegistryHost> RegistryConfig::read_host(json::Node node, const std::string& place) {
  TRY(check_keys(node, "auth,tls", place));
  TRY(check_keys(node["auth"], kAuthKeys, place + ": auth").with("auth"));
  TRY(check_keys(node["tls"], "ca_file,cert_file,key_file,insecure_skip_verify", place + ": tls")
          .with("tls"));
  RegistryHost host;
  host.credential = TRY(read_auth(node["auth"]).with("auth"));
  TRY(read_tls(node["tls"], host).with("tls"));
  return host;
}

Result<RegistryConfig::Mirror> RegistryConfig::read_mirror(json::Node node,
                                                           const std::string& place) {
  TRY(check_keys(node, "endpoint,rewrite", place));
  const json::Node endpoints = node["endpoint"];
  if (endpoints.is_string() || endpoints.is_object())
    return fail(Code::kBadRequest, "endpoint: must be a list of URLs");
  Mirror mirror;
  for (const json::Node endpoint : endpoints) {
    Result<http::Url> url = parse_endpoint(endpoint.string());
    if (url)
      mirror.endpoints.push_back(
          {std::move(*url), endpoint.string().find("://") != std::string_view::npos});
    else
      ignore(place, "an endpoint: " + url.error().message);
  }
  TRY(check_mapping(node["rewrite"]).with("rewrite"));
  for (const json::Node rewrite : node["rewrite"]) {
    if (Result<cel::Regex> pattern = cel::Regex::compile(rewrite.key()); !pattern)
      return std::move(pattern).error().with(join({"rewrite \"", rewrite.key(), "\""}));
    mirror.rewrites.emplace_back(rewrite.key(), TRY(text_of(rewrite).with("rewrite")));
  }
  return mirror;
}

// "auths" is the older form of the credentials under "configs", which come first.
Result<> RegistryConfig::read_entry(std::string_view section, json::Node entry) {
  const std::string place = join({section, ": ", entry.key()});
  const Result<std::string> key = registry_key(entry.key());
  if (!key) {
    ignore(std::string(section), "an entry: " + key.error().message);
  } else if (section == "mirrors") {
    mirrors_[*key] = TRY(read_mirror(entry, place).with(place));
  } else if (section == "configs") {
    hosts_[*key] = TRY(read_host(entry, place).with(place));
  } else if (Credential& credential = hosts_[*key].credential; credential.empty()) {
    TRY(check_keys(entry, kAuthKeys, place).with(place));
    credential = TRY(read_auth(entry).with(place));
  }
  return {};
}

Result<RegistryConfig> RegistryConfig::parse(std::string_view yaml) {
  json::Tree tree;
  json::ParseNotes notes;
  const json::Node root = TRY(tree.parse_yaml_as_text(yaml, &notes));
  RegistryConfig config;
  for (const std::string& key : notes.duplicates)
    config.ignore({}, "all but the last of the duplicate key " + key);
  TRY(config.check_keys(root, "mirrors,configs,auths", {}));
  for (const std::string_view section : {"mirrors", "configs", "auths"}) {
    TRY(check_mapping(root[section]).with(section));
    for (const json::Node entry : root[section])
      TRY(config.read_entry(section, entry));
  }
  return config;
}

Result<RegistryConfig> RegistryConfig::read(port::Disk& disk, const std::string& path) {
  const Result<std::string> text = disk.read_file(path, kFileBytesMax);
  if (path.empty() || (!text && text.error().code == Code::kNotFound)) return RegistryConfig();
  if (!text) return text.error();
  return parse(*text).with(path);
}

Result<std::vector<RegistryEndpoint>> RegistryConfig::endpoints(
    const api::ImageReference& reference) const {
  const http::Url own = TRY(parse_endpoint(reference.domain));
  const Mirror* mirror = lookup(mirrors_, canonical_domain(own.authority()));
  if (mirror == nullptr) mirror = lookup(mirrors_, "*");
  const RegistryEndpoint direct{own, reference.path, {}, is_local_default({own})};
  if (mirror == nullptr) return std::vector{direct};
  std::string rewritten = reference.path;
  for (const auto& [pattern, replacement] : mirror->rewrites) {
    rewritten = TRY(cel::Regex::replace_all(pattern, reference.path, replacement));
    if (rewritten == reference.path) continue;
    const Result<api::ImageReference> valid = api::parse_image_reference("localhost/" + rewritten);
    if (valid && valid->path == rewritten) break;
    return fail(Code::kBadRequest, join({"the rewrite \"", pattern, "\" gives \"", rewritten,
                                         "\", which is not a repository name"}));
  }
  std::vector<RegistryEndpoint> all;
  bool lists_own = false;
  for (const MirrorEndpoint& endpoint : mirror->endpoints) {
    const http::Url& url = endpoint.url;
    const bool is_own = url.authority() == own.authority();
    all.push_back({url, rewritten, is_own ? "" : reference.domain, is_local_default(endpoint)});
    lists_own = lists_own || (is_own && url.target == own.target && rewritten == reference.path);
  }
  if (!lists_own) all.push_back(direct);
  return all;
}

bool RegistryConfig::is_local_default(const MirrorEndpoint& endpoint) const {
  const std::optional<Ip> address = parse_ip(endpoint.url.host);
  const RegistryHost* own = host(endpoint.url);
  return !endpoint.has_scheme &&
         (endpoint.url.host == "localhost" || (address && is_loopback(*address))) &&
         (own == nullptr || (own->ca_file.empty() && own->cert_file.empty()));
}

const RegistryHost* RegistryConfig::host(const http::Url& url) const {
  const RegistryHost* found = lookup(hosts_, canonical_domain(url.authority()));
  return found != nullptr || url.tls ? found : lookup(hosts_, url.authority() + ":80");
}

const RegistryHost* RegistryConfig::wildcard_host() const {
  return lookup(hosts_, "*");
}

}  // namespace coracle::node
