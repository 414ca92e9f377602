// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/foreign/kubeconfig_file.h"

#include <algorithm>

#include "base/bytes.h"
#include "json/tree.h"

namespace coracle::cluster {

namespace {

Error bad_kubeconfig(std::initializer_list<std::string_view> message) {
  return fail(Code::kBadRequest, join(message));
}

// `list` is "clusters", and its entries have a member "cluster".
Result<json::Node> named_entry(json::Node root, std::string_view list, json::Node name) {
  const std::string_view member = list.substr(0, list.size() - 1);
  for (const json::Node entry : root[list]) {
    if (entry["name"].string() == name.string() ||
        (name.string().empty() && root[list].size() == 1))
      return entry[member];
  }
  return bad_kubeconfig({"it has no ", member, " \"", name.string(), "\""});
}

Result<port::Endpoint> parse_server_url(std::string_view url) {
  constexpr std::string_view kScheme = "https://";
  const Error invalid = bad_kubeconfig({"invalid server \"", url, "\": use https://HOST[:PORT]"});
  if (!url.starts_with(kScheme)) return invalid;
  url.remove_prefix(kScheme.size());
  if (url.ends_with('/')) url.remove_suffix(1);
  const size_t colon = url.ends_with(']') ? std::string_view::npos : url.rfind(':');
  const uint64_t port =
      colon == std::string_view::npos ? 443 : parse_unsigned(url.substr(colon + 1)).value_or(0);
  std::string_view host = url.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.empty() || host.find_first_of("/@?# ") != std::string_view::npos || port == 0 ||
      port > UINT16_MAX)
    return invalid;
  return port::Endpoint{std::string(host), static_cast<uint16_t>(port)};
}

struct KubeconfigReader {
  port::Disk& disk;
  std::string directory;  // relative paths start there

  Result<std::string> file(json::Node holder, std::string_view field) const {
    const std::string path(holder[field].string());
    if (path.empty()) return std::string();
    return disk.read_file(path.starts_with('/') ? path : directory + path).with(field);
  }
  Result<std::string> pem(json::Node holder, std::string_view field) const {
    std::string data(holder[join({field, "-data"})].string());
    std::erase_if(data, [](char c) { return c == '\n' || c == '\r' || c == ' '; });
    if (data.empty()) return file(holder, field);
    std::optional<std::string> decoded = from_base64(data);
    if (!decoded) return bad_kubeconfig({field, "-data is not base64"});
    return std::move(*decoded);
  }
};

Result<> refuse_fields(json::Node holder, std::string_view fields) {
  for (const json::Node field : holder) {
    const bool is_unset =
        field.is_null() ||
        (field.is_string() && (field.string().empty() || field.string() == "false"));
    if (!is_unset && has_word(fields, ' ', field.key()))
      return bad_kubeconfig({field.key(), " is not supported"});
  }
  return {};
}

Result<Kubeconfig> parse_kubeconfig(const KubeconfigReader& reader, std::string_view text) {
  json::Tree tree;
  const json::Node root = TRY(tree.parse_yaml_as_text(text));
  const json::Node context = TRY(named_entry(root, "contexts", root["current-context"]));
  const json::Node cluster = TRY(named_entry(root, "clusters", context["cluster"]));
  const json::Node user = TRY(named_entry(root, "users", context["user"]));
  TRY(refuse_fields(cluster, "insecure-skip-tls-verify proxy-url"));
  TRY(refuse_fields(user, "exec auth-provider username password as as-uid as-groups"));
  Kubeconfig config;
  config.server = TRY(parse_server_url(cluster["server"].string()));
  config.server_name = cluster["tls-server-name"].string();
  if (config.server_name.empty()) config.server_name = config.server.host;
  config.ca_pem = TRY(reader.pem(cluster, "certificate-authority"));
  if (config.ca_pem.empty()) return bad_kubeconfig({"certificate-authority is missing"});
  config.client.certificate_pem = TRY(reader.pem(user, "client-certificate"));
  config.client.key_pem = TRY(reader.pem(user, "client-key"));
  if (config.client.certificate_pem.empty() != config.client.key_pem.empty())
    return bad_kubeconfig({"client-certificate and client-key must both be set"});
  const std::string from_file = TRY(reader.file(user, "tokenFile"));
  config.token = trim(from_file.empty() ? user["token"].string() : from_file);
  if (std::ranges::any_of(config.token, [](unsigned char c) { return c <= ' ' || c > '~'; }))
    return bad_kubeconfig({"the token has white space or characters beyond ASCII"});
  return config;
}

}  // namespace

Result<Kubeconfig> read_kubeconfig(port::Disk& disk, const std::string& path) {
  const std::string text = TRY(disk.read_file(path).with("kubeconfig"));
  return parse_kubeconfig({disk, path.substr(0, path.rfind('/') + 1)}, text)
      .with("kubeconfig " + path);
}

}  // namespace coracle::cluster
