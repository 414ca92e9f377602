// SPDX-License-Identifier: GPL-2.0-or-later
#include <map>

#include "api/conditions.h"
#include "api/pod/claims.h"
#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "cli/io/json_output.h"
#include "cli/io/table.h"
#include "storage/api/data_history.h"
#include "storage/cli/commands.h"

namespace coracle::cli {
namespace {

constexpr TableColumn kClaimColumns[] = {{"NAMESPACE", "namespace"}, {"CLAIM", "name"},
                                         {"CLASS", "class"},         {"SIZE", "size"},
                                         {"NODES", "nodes"},         {"STATE", "state"}};

std::string claim_state(json::Node claim, json::Node volume, json::Node node) {
  const api::VolumeTransfer transfer = api::transfer_of(volume);
  const std::string_view kind = transfer.kind == api::TransferKind::kMove ? "move" : "import";
  const json::Node annotations = volume["metadata"]["annotations"];
  const std::string_view obstacle = annotations[api::kTransferObstacle].string(
      node && !is_node_ready(node) ? "its node is not ready" : "");
  if (transfer.needs_target())
    return join({api::phase_name(transfer.phase), " (", kind, " to ", transfer.to,
                 obstacle.empty() ? "" : "; ", obstacle, ")"});
  const json::Node replicated = api::find_condition(claim["status"], api::kReplicatedCondition);
  std::string state(replicated["reason"].string(claim["status"]["phase"].string()));
  const bool is_growing =
      replicated && api::find_condition(claim["status"], "FileSystemResizePending");
  if (is_growing) state += join({" (still ", claim["status"]["capacity"]["storage"].string(), ")"});
  if (is_growing || replicated["status"].string() == "False")
    state += join({": ", replicated["message"].string()});
  if (annotations[api::kVolumeLocked]) state = "Locked";
  if (!replicated && (node ? !is_node_ready(node) : api::is_movable(volume)))
    state = node ? "NodeNotReady" : "NodeDeleted";
  if (const json::Node holder = annotations[api::kNewerCopy])
    state += join({" (node ", holder.string(), " has a newer copy; see `coracle volume kept`)"});
  if (transfer.phase == api::TransferPhase::kFailed)
    state += join({" (last ", kind, ": ", transfer.error, ")"});
  return state;
}

void describe_claim(json::Node item, json::Node claim, json::Node volume, json::Node node) {
  item.set("namespace", claim["metadata"]["namespace"].string());
  item.set("name", object_name(claim));
  item.set("class", api::storage_class_of(claim));
  item.set("size",
           (volume ? volume["spec"]["capacity"] : claim["spec"]["resources"]["requests"])["storage"]
               .string());
  item.set("nodes", node && !volume["spec"]["nfs"] ? object_name(node) : api::pinned_host(volume));
  if (const std::optional<api::ReplicationRecord> record = api::replication_of(volume))
    item.set("nodes", join({record->replicas[0].node, ",", record->replicas[1].node}));
  item.set("state", claim_state(claim, volume, node));
  item.set("volume", object_name(volume));
}

}  // namespace

Result<> list_claims(VolumeApi& api, const Config& config) {
  const std::string ns = http::percent_encode(config.claim_namespace);
  Document nodes;
  TRY(api.get_nodes(nodes));
  std::map<std::string, std::string, std::less<>> volumes;  // as text, which is smaller
  for (PagedList list(api.session(), {"/api/v1/persistentvolumes"}); TRY(list.next());) {
    for (const json::Node volume : list.items())
      volumes.emplace(object_name(volume), json::write(volume));
  }
  std::map<std::string, json::Node> serving;  // by all that decides it
  json::Tree tree;
  const json::Node items = tree.make_object().array("items");
  const std::string path =
      join({"/api/v1", ns.empty() ? "" : "/namespaces/", ns, "/persistentvolumeclaims"});
  for (PagedList list(api.session(), {path}); TRY(list.next());) {
    for (const json::Node claim : list.items()) {
      json::Tree volume_tree;
      const auto found = volumes.find(claim["spec"]["volumeName"].string());
      const json::Node volume =
          found == volumes.end() ? json::Node() : TRY(volume_tree.parse(found->second));
      const auto [node, is_new] = serving.try_emplace(
          join({json::write(volume["spec"]["nodeAffinity"]), volume["spec"]["nfs"] ? "nfs" : "",
                volume["metadata"]["annotations"][api::kReplication].string()}));
      if (is_new) node->second = serving_node(nodes.root, volume);
      describe_claim(items.append_object(), claim, volume, node->second);
    }
  }
  if (wants_json(config))
    print_json(tree.root());
  else
    print_table(kClaimColumns, items);
  return {};
}

}  // namespace coracle::cli
