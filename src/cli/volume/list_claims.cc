// SPDX-License-Identifier: GPL-2.0-or-later
#include <algorithm>
#include <vector>

#include "api/conditions.h"
#include "api/pod/claims.h"
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/json_output.h"
#include "cli/printable.h"
#include "cli/volume/commands.h"

namespace coracle::cli {
namespace {

struct ClaimColumn {
  const char* heading;
  const char* member;
};
constexpr ClaimColumn kClaimColumns[] = {{"NAMESPACE", "namespace"}, {"CLAIM", "name"},
                                         {"CLASS", "class"},         {"SIZE", "size"},
                                         {"NODES", "nodes"},         {"STATE", "state"}};

std::string claim_state(json::Node claim, json::Node volume, json::Node node) {
  const api::VolumeTransfer transfer = api::transfer_of(volume);
  const std::string_view kind = transfer.kind == api::TransferKind::kMove ? "move" : "import";
  if (transfer.needs_target())
    return join({api::phase_name(transfer.phase), " (", kind, " to ", transfer.to,
                 node && !is_node_ready(node) ? "; its node is not ready)" : ")"});
  const json::Node annotations = volume["metadata"]["annotations"];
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
  if (transfer.phase == api::TransferPhase::kFailed)
    state += join({" (last ", kind, ": ", transfer.error, ")"});
  return state;
}

void describe_claim(json::Node item, json::Node claim, json::Node volume, json::Node nodes) {
  const json::Node node = serving_node(nodes, volume);
  item.set("namespace", claim["metadata"]["namespace"].string());
  item.set("name", object_name(claim));
  item.set("class", api::storage_class_of(claim));
  item.set("size",
           (volume ? volume["spec"]["capacity"] : claim["spec"]["resources"]["requests"])["storage"]
               .string());
  item.set("nodes", node ? object_name(node) : pinned_host(volume));
  if (const std::optional<api::ReplicationRecord> record = api::replication_of(volume))
    item.set("nodes", join({record->replicas[0].node, ",", record->replicas[1].node}));
  item.set("state", claim_state(claim, volume, node));
  item.set("volume", object_name(volume));
}

void print_claims(json::Node items) {
  std::vector<std::string> lines(items.size() + 1);
  size_t start = 0;
  for (const ClaimColumn& column : kClaimColumns) {
    size_t end = 0;
    json::Node item;  // null in the line of the headings
    for (std::string& line : lines) {
      const std::string_view text = item[column.member].string(column.heading);
      line.resize(start, ' ');
      line += printable(text.empty() ? "-" : text);
      end = std::max(end, line.size());
      item = item ? item.next() : items.first();
    }
    start = end + 3;
  }
  for (const std::string& line : lines)
    print(line + "\n");
}

}  // namespace

Result<> list_claims(VolumeApi& api, const Config& config) {
  const std::string ns = http::percent_encode(config.claim_namespace);
  Document claims;
  Document volumes;
  Document nodes;
  TRY(api.get(join({"/api/v1", ns.empty() ? "" : "/namespaces/", ns, "/persistentvolumeclaims"}),
              claims));
  TRY(api.get("/api/v1/persistentvolumes", volumes));
  TRY(api.get("/api/v1/nodes", nodes));
  json::Tree tree;
  const json::Node items = tree.make_object().array("items");
  for (const json::Node claim : claims.root["items"]) {
    json::Node volume = volumes.root["items"].first();
    while (volume && object_name(volume) != claim["spec"]["volumeName"].string())
      volume = volume.next();
    describe_claim(items.append_object(), claim, volume, nodes.root);
  }
  if (wants_json(config))
    print_json(tree.root());
  else
    print_claims(items);
  return {};
}

}  // namespace coracle::cli
