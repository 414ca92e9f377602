// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/foreign/kubeconfig_file.h"

#include <algorithm>

#include "base/bytes.h"
#include "http/url.h"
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
  const bool has_scheme = url.find("://") != std::string_view::npos;
  const Result<http::Url> parsed = http::parse_url(join({has_scheme ? "" : "https://", url}));
  if (!parsed || !parsed->tls || parsed->target != "/" || !parsed->user_info.empty())
    return bad_kubeconfig({"invalid server \"", url, "\": use https://HOST[:PORT]"});
  return port::Endpoint{parsed->host, parsed->port};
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
        field.is_string()
            ? field.string().empty() || has_word("false no off n", ' ', lower_case(field.string()))
            : !field.first();
    if (!is_unset && has_word(fields, ' ', field.key()))
      return bad_kubeconfig({field.key(), " is not supported"});
  }
  return {};
}

}  // namespace

Result<KubeconfigEntries> find_current_context(json::Node root) {
  const json::Node context = TRY(named_entry(root, "contexts", root["current-context"]));
  const json::Node cluster = TRY(named_entry(root, "clusters", context["cluster"]));
  // A node that has its certificate needs no user.
  const bool has_user = root["users"].size() > 0 || !context["user"].string().empty();
  const json::Node user =
      has_user ? TRY(named_entry(root, "users", context["user"])) : json::Node();
  return KubeconfigEntries{context, cluster, user};
}

Result<Kubeconfig> read_kubeconfig_entries(port::Disk& disk,
                                           const std::string& directory,
                                           const KubeconfigEntries& entries) {
  const KubeconfigReader reader{disk, directory};
  const json::Node cluster = entries.cluster;
  const json::Node user = entries.user;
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
  const Result<std::string> from_file = reader.file(user, "tokenFile");
  if (!from_file && user["token"].string().empty()) return from_file.error();
  config.token = trim(from_file && !from_file->empty() ? *from_file : user["token"].string());
  if (std::ranges::any_of(config.token, [](unsigned char c) { return c <= ' ' || c > '~'; }))
    return bad_kubeconfig({"the token has white space or characters beyond ASCII"});
  return config;
}

Result<Kubeconfig> read_kubeconfig(port::Disk& disk, const std::string& path) {
  const std::string text = TRY(disk.read_file(path).with("kubeconfig"));
  const std::string name = "kubeconfig " + path;
  json::Tree tree;
  const json::Node root = TRY(tree.parse_yaml_as_text(text).with(name));
  const KubeconfigEntries entries = TRY(find_current_context(root).with(name));
  return read_kubeconfig_entries(disk, path.substr(0, path.rfind('/') + 1), entries).with(name);
}

}  // namespace coracle::cluster
