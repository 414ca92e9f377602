// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/cli/claim.h"

#include <algorithm>

#include "api/ownership.h"
#include "api/pod/claims.h"
#include "api/pod/node_terms.h"
#include "archive/rooted_path.h"
#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "cli/io/pause.h"
#include "storage/api/volume_access.h"

namespace coracle::cli {
namespace {

constexpr Duration kBindingPoll = milliseconds(200);
constexpr size_t kBindingPollsMax = 300;

}  // namespace

Error refused(std::initializer_list<std::string_view> parts) {
  return fail(Code::kConflict, join(parts));
}

Claim::Claim(VolumeApi& api, std::string_view ns, std::string name)
    : api_(api),
      name_(std::move(name)),
      namespace_(ns),
      namespace_path_("/api/v1/namespaces/" + http::percent_encode(ns)),
      path_(join({namespace_path_, "/persistentvolumeclaims/", http::percent_encode(name_)})) {}

Result<> Claim::load() {
  TRY(api_.get(path_, claim_));
  if (!nodes_.root) TRY(api_.get_nodes(nodes_));
  const std::string_view phase = claim_.root["status"]["phase"].string();
  if (phase == "Lost") return refused({"the claim has lost its volume; create the claim again"});
  if (phase != "Bound") return {};
  TRY(api_.get_volume(claim_.root["spec"]["volumeName"].string(), volume_));
  const std::string_view type = api::unsupported_volume_type(volume());
  if (!type.empty())
    return refused({type, " volumes are not supported",
                    volume()["spec"]["hostPath"]
                        ? "; give the PersistentVolume a nodeAffinity that names its node"
                        : ""});
  // A node on which a Pod has mounted the share is known to have an NFS client.
  for (PagedList page(api_.session(), {namespace_path_ + "/pods"});
       volume()["spec"]["nfs"] && preferred_node_.empty() && TRY(page.next());) {
    for (const json::Node pod : page.items()) {
      if (api::is_bound_user(pod, name_) && api::has_mounted_volumes(pod))
        prefer_node(pod["spec"]["nodeName"].string());
    }
  }
  return {};
}

Result<> Claim::create(json::Node spec) {
  json::Tree tree;
  const json::Node claim = tree.make_object();
  claim.object("metadata").set("name", name_);
  claim.set("spec", spec);
  TRY(api_.post(namespace_path_ + "/persistentvolumeclaims", claim));
  return load();
}

json::Node Claim::node() const {
  const bool has_choice = volume()["spec"]["nfs"] || api::replication_of(volume());
  const json::Node preferred = has_choice ? find_node(preferred_node_) : json::Node();
  if (preferred && api::is_served_by(volume(), preferred)) return preferred;
  return serving_node(nodes_.root, volume());
}

Result<> Claim::reload_with_nodes() {
  nodes_ = {};
  return load();
}

Result<> Claim::bind_on(std::string_view node) {
  json::Tree tree;
  tree.make_object().object("metadata").object("annotations").set(api::kSelectedNode, node);
  TRY(api_.patch(path_, tree.root()));
  for (size_t polls = 0; !volume(); ++polls) {
    if (polls == kBindingPollsMax / 10)
      print_error(join({"Pending; see `kubectl describe pvc ", name_, "`\n"}));
    if (polls == kBindingPollsMax)
      return refused({"the claim stays Pending; see `kubectl describe pvc ", name_, "`"});
    pause(api_.machine(), kBindingPoll);
    TRY(load());
  }
  return {};
}

json::Node Claim::find_node(std::string_view name) const {
  for (const json::Node each : nodes_.root["items"]) {
    if (object_name(each) == name) return each;
  }
  return {};
}

Result<> Claim::check_readable() {
  if (!volume()) return refused({"the claim is Pending, and has no data yet"});
  if (!node() && is_replicated())
    return refused({"no node with a current replica is ready; see `coracle volume ls`"});
  if (!node() && volume()["spec"]["nfs"]) return refused({"no node that may mount it is ready"});
  if (!node())
    return refused({"node ", node_name(),
                    " does not exist; look for a copy with `coracle volume kept`, or import an "
                    "archive with --to NODE"});
  Document status;
  Result<> reached = api_.get_status(node_name(), object_name(volume()), status);
  if (reached || !is_replicated()) return reached;
  if (is_node_ready(node()))
    return refused({reached.error().message, "; if it is dead, try again once it is NotReady"});
  return refused({"a Pod holds the claim on node ", node_name(),
                  ", which is not ready; delete that Pod to use the other replica"});
}

Result<> Claim::check_target(std::string_view node, bool is_forced) {
  const json::Node target = find_node(node);
  if (!is_node_ready(target))
    return refused({"node ", node, target ? " is not ready" : " does not exist",
                    "; name another one with --to"});
  if (api::controller_of(claim_.root)["kind"].string() == "Pod" ||
      claim_.root["metadata"]["deletionTimestamp"])
    return refused({"the claim is ephemeral or being deleted, and would end with its Pod"});
  if (volume() && node != node_name() && !api::is_movable(volume()))
    return refused({"only volumes of the local-path provisioner can change their node"});
  Document answer;
  TRY(api_.get_status(node, name_, answer));
  for (PagedList page(api_.session(), {namespace_path_ + "/pods"}); TRY(page.next());) {
    for (const json::Node pod : page.items()) {
      note_mount_paths(pod);
      if (!is_forced && api::is_bound_user(pod, name_) && !pod["metadata"]["deletionTimestamp"])
        TRY(check_pod(pod, target));
    }
  }
  return {};
}

void Claim::note_mount_paths(json::Node pod) {
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (api::claim_of(volume, object_name(pod)) != name_) continue;
    for (const json::Node container : pod["spec"]["containers"]) {
      for (const json::Node mount : container["volumeMounts"]) {
        std::string path = node::clean_path(mount["mountPath"].string());
        if (mount["name"].string() == volume["name"].string() && !mount["subPath"] &&
            !mount["subPathExpr"] && std::ranges::count(mount_paths_, path) == 0)
          mount_paths_.push_back(std::move(path));
      }
    }
  }
}

Result<> Claim::check_pod(json::Node pod, json::Node target) const {
  const json::Node spec = pod["spec"];
  const bool moves = !volume()["spec"]["nfs"] && spec["nodeName"].string() != object_name(target);
  std::string_view problem;
  if (moves && (!api::node_suits(spec, target) ||
                !api::tolerates_node(spec, target, "NoSchedule|NoExecute")))
    problem = " cannot run on that node, because of a cordon, a taint, a selector or an affinity";
  if (api::controller_of(pod)["kind"].string().empty() && (moves || api::has_mounted_volumes(pod)))
    problem = " would be deleted, and no controller creates it again";
  if (!problem.empty())
    return refused({"Pod ", object_name(pod), problem, "; --force overrides this"});
  if (moves && api::claims_of(pod).size() > 1)
    print_error(join({"warning: Pod ", object_name(pod),
                      " stays Pending until all its local claims are on one node\n"}));
  return {};
}

}  // namespace coracle::cli
