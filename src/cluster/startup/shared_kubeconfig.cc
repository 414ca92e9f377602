// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/startup/shared_kubeconfig.h"

#include "base/bytes.h"
#include "base/search.h"
#include "json/query.h"
#include "json/tree.h"

namespace coracle::cluster {
namespace {

std::string ca_bundle_of(json::Node entry) {
  return from_base64(entry["cluster"]["certificate-authority-data"].string()).value_or("");
}

// During a CA rotation one bundle holds the other.
bool is_same_cluster(json::Node entry, json::Node own) {
  const std::string bundle = ca_bundle_of(entry);
  const std::string own_bundle = ca_bundle_of(own);
  return entry["cluster"]["server"].string() == own["cluster"]["server"].string() ||
         (!bundle.empty() && (contains(bundle, own_bundle) || contains(own_bundle, bundle)));
}

// The names under which the server's entries are, or will be.
struct OwnEntryNames {
  OwnEntryNames(json::Node root, json::Node own) {
    const json::Node own_cluster = own["clusters"].first();
    const std::string base(own_cluster["name"].string());
    for (size_t number = root["clusters"].size() + 1; number > 0; --number) {
      const std::string name = number == 1 ? base : join({base, "-", std::to_string(number)});
      const json::Node entry = find_by(root["clusters"], "name", name);
      if (!entry && !has_cluster) cluster = name;
      if (!entry || !is_same_cluster(entry, own_cluster)) continue;
      cluster = name;
      has_cluster = true;
    }
    const std::string plain(own["users"].first()["name"].string());
    const std::string qualified = join({plain, "@", cluster});
    bool is_used_here = false;
    bool is_used_elsewhere = false;
    for (const json::Node entry : root["contexts"]) {
      if (entry["context"]["user"].string() != plain) continue;
      (entry["context"]["cluster"].string() == cluster ? is_used_here : is_used_elsewhere) = true;
    }
    const bool is_free =
        !is_used_elsewhere && (is_used_here || !find_by(root["users"], "name", plain));
    user = is_free && !find_by(root["users"], "name", qualified) ? plain : qualified;
    context = qualified;
  }

  bool joins_both(json::Node entry) const {
    return entry["context"]["cluster"].string() == cluster &&
           entry["context"]["user"].string() == user;
  }

  std::string cluster;
  std::string user;
  std::string context;
  bool has_cluster = false;
};

Result<json::Node> parse_shared_kubeconfig(json::Tree& tree, const std::string& text) {
  const json::Node root = TRY(tree.parse_yaml(text));
  if (root.is_null()) return tree.make_object();
  if (root["kind"].string() != "Config" && !root["clusters"])
    return fail(Code::kBadRequest, "it is not a kubeconfig");
  return root;
}

json::Node find_or_add_entry(json::Node root, std::string_view list, std::string_view name) {
  json::Node entry = find_by(root[list], "name", name);
  if (!entry) (entry = root.array(list).append_object()).set("name", name);
  return entry;
}

}  // namespace

Result<std::string> with_own_entries(const std::string& present, const std::string& own_text) {
  json::Tree tree;
  json::Tree own_tree;
  const json::Node root = TRY(parse_shared_kubeconfig(tree, present));
  const json::Node own = TRY(own_tree.parse_yaml(own_text));
  const json::Node before = tree.detached(root);
  const OwnEntryNames names(root, own);
  for (const char* member : {"apiVersion", "kind", "preferences"}) {
    if (before.size() == 0) root.set(member, own[member]);
  }
  const json::Node cluster = find_or_add_entry(root, "clusters", names.cluster).object("cluster");
  cluster.remove("certificate-authority");
  for (const json::Node member : own["clusters"].first()["cluster"])
    cluster.set(member.key(), member);
  find_or_add_entry(root, "users", names.user).set("user", own["users"].first()["user"]);
  std::string context;
  for (const json::Node entry : root["contexts"]) {
    if (context.empty() && names.joins_both(entry)) context = entry["name"].string();
  }
  if (context.empty()) {
    for (context = names.context; find_by(root["contexts"], "name", context);)
      context += "-local";
    const json::Node added = find_or_add_entry(root, "contexts", context).object("context");
    added.set("cluster", std::string_view(names.cluster));
    added.set("user", std::string_view(names.user));
  }
  if (root["current-context"].string().empty())
    root.set("current-context", std::string_view(context));
  if (json::equal(root, own)) return own_text;
  return json::equal(root, before) ? present : json::write_yaml(root);
}

Result<std::string> without_own_entries(const std::string& present, const std::string& own_text) {
  json::Tree tree;
  json::Tree own_tree;
  const json::Node root = TRY(parse_shared_kubeconfig(tree, present));
  const OwnEntryNames names(root, TRY(own_tree.parse_yaml(own_text)));
  if (!names.has_cluster) return present;
  bool is_cluster_used = false;
  for (const json::Node entry : root["contexts"]) {
    if (!names.joins_both(entry)) {
      is_cluster_used = is_cluster_used || entry["context"]["cluster"].string() == names.cluster;
      continue;
    }
    if (root["current-context"].string() == entry["name"].string()) root.remove("current-context");
    root["contexts"].remove_child(entry);
  }
  if (const json::Node user = find_by(root["users"], "name", names.user))
    root["users"].remove_child(user);
  if (!is_cluster_used)
    root["clusters"].remove_child(find_by(root["clusters"], "name", names.cluster));
  const size_t left = root["clusters"].size() + root["users"].size() + root["contexts"].size();
  return left == 0 ? std::string() : json::write_yaml(root);
}

}  // namespace coracle::cluster
