// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote/user_kubeconfig.h"

#include "base/bytes.h"
#include "cli/remote/credential_plugin.h"
#include "cluster/startup/admin_kubeconfig.h"
#include "config/environment.h"
#include "config/option_values.h"

namespace coracle::cli {

namespace {

// Paths are relative to the file that has them. A command without a slash is searched in PATH.
void resolve_kubeconfig_paths(json::Node holder, std::string_view directory) {
  for (const json::Node field : holder) {
    const std::string_view path = field.string();
    const bool is_path = has_word("certificate-authority client-certificate client-key tokenFile",
                                  ' ', field.key()) ||
                         (field.key() == "command" && path.find('/') != std::string_view::npos);
    if (is_path && !path.empty() && !path.starts_with('/'))
      holder.set(field.key(), join({directory, path}));
    if (field.key() == "exec") resolve_kubeconfig_paths(field, directory);
  }
}

// The first file that has a name, or a current context, wins.
Result<> merge_kubeconfig(const std::string& path, std::string_view text, json::Node merged) {
  if (trim(text).empty()) return {};
  json::Tree tree;
  const json::Node root = TRY(tree.parse_yaml_as_text(text));
  if (merged["current-context"].string().empty())
    merged.set("current-context", root["current-context"]);
  for (const std::string_view member : {"cluster", "user", "context"}) {
    const std::string list = join({member, "s"});
    for (const json::Node entry : root[list])
      resolve_kubeconfig_paths(merged.array(list).append(entry)[member],
                               path.substr(0, path.rfind('/') + 1));
  }
  return {};
}

Result<UserKubeconfig> read_merged_kubeconfig(port::Disk& disk,
                                              json::Node root,
                                              std::string_view server) {
  if (root["contexts"].size() == 0) root.array("contexts").append_object().object("context");
  if (root["contexts"].size() > 1 && root["current-context"].string().empty())
    return fail(Code::kBadRequest, "it has no current-context; choose one with --context");
  const cluster::KubeconfigEntries entries = TRY(cluster::find_current_context(root));
  if (!server.empty()) entries.cluster.set("server", server);
  const json::Node user = entries.user;
  if (user["exec"].is_object()) TRY(run_credential_plugin(entries.cluster, user));
  if (user["auth-provider"]["name"].string() == "oidc") {  // kubectl renews this token.
    user.set("token", user["auth-provider"]["config"]["id-token"]);
    user.remove("auth-provider");
  }
  cluster::Kubeconfig credentials = TRY(cluster::read_kubeconfig_entries(disk, {}, entries));
  return UserKubeconfig{std::move(credentials), std::string(entries.context["namespace"].string())};
}

}  // namespace

std::vector<std::string> default_kubeconfigs(port::Disk& disk) {
  std::vector<std::string> paths;
  const std::string list = environment_variable("KUBECONFIG");
  for (const std::string_view path : split(list, ':')) {
    if (!path.empty()) paths.emplace_back(path);
  }
  const std::string home = environment_variable("HOME");
  if (paths.empty() && !home.empty() && disk.stat(home + "/.kube/config"))
    paths.push_back(home + "/.kube/config");
  return paths;
}

std::string kubeconfig_path(port::Disk& disk, const Config& config) {
  const std::string own = cluster::own_kubeconfig_path(config);
  const bool is_chosen = is_given(config, "kubeconfig") || !config.context.empty();
  return !is_chosen && disk.read_file(own) ? own : config.kubeconfig;
}

Result<UserKubeconfig> read_user_kubeconfig(port::Disk& disk, const Config& config) {
  const std::vector<std::string> paths = config.kubeconfig.empty()
                                             ? default_kubeconfigs(disk)
                                             : std::vector{kubeconfig_path(disk, config)};
  json::Tree tree;
  const json::Node merged = tree.make_object();
  merged.set("current-context", config.context);
  std::string files;
  for (const std::string& path : paths) {
    Result<std::string> text = disk.read_file(path);
    if (!text && text.error().code == Code::kNotFound && (!files.empty() || &path != &paths.back()))
      continue;
    if (!text && path == config.write_kubeconfig)
      text.error().message +=
          "; a server writes this file when it starts; use --kubeconfig for another one";
    if (!text) return std::move(text).error();
    TRY(merge_kubeconfig(path, *text, merged).with(path));
    files += " " + path;
  }
  return read_merged_kubeconfig(disk, merged, config.server).with("kubeconfig" + files);
}

}  // namespace coracle::cli
