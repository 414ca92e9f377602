// SPDX-License-Identifier: GPL-2.0-or-later
// The commands for the data that nodes keep (storage/node/local/kept_store.h). Each node lists its
// own.
#include "archive/space_guard.h"
#include "base/bytes.h"
#include "base/search.h"
#include "cli/io/command_io.h"
#include "cli/io/json_output.h"
#include "cli/io/printable.h"
#include "cli/io/table.h"
#include "storage/cli/commands.h"
#include "storage/cli/replacement.h"

namespace coracle::cli {
namespace {

constexpr TableColumn kKeptColumns[] = {
    {"ID", "id"},         {"NAMESPACE", "namespace"}, {"CLAIM", "claim"},     {"NODE", "node"},
    {"REASON", "reason"}, {"SIZE", "size"},           {"EXPIRES", "expires"}, {"SINCE", "keptAt"}};

// The lists of all nodes. Nodes that cannot be asked are named in a warning.
struct KeptList {
  json::Tree tree;
  json::Node items = tree.make_object().array("items");
  bool is_complete = true;
};

Result<> add_kept_data(VolumeApi& api, std::string_view node, json::Node items) {
  for (PagedList page(api.session(), {volume_route(node, "-", "kept")}); TRY(page.next());) {
    for (const json::Node found : page.items()) {
      const json::Node item = items.append(found);
      item.set("node", node);
      const json::Node bytes = item["bytes"];
      item.set("size", bytes ? node::human_size(static_cast<uint64_t>(bytes.integer())) : "");
      const json::Node left = item["secondsLeft"];
      item.set("expires", left ? "in " + human_duration(seconds(left.integer())) : "never");
    }
  }
  return {};
}

Result<> read_kept_list(VolumeApi& api, KeptList& list) {
  for (PagedList page(api.session(), {"/api/v1/nodes"}); TRY(page.next());) {
    for (const json::Node node : page.items()) {
      const bool is_ready = is_node_ready(node);
      Result<> added = is_ready ? add_kept_data(api, object_name(node), list.items)
                                : refused({"it is not ready"});
      if (!added && is_ready && api.session().status() == 403) return added;
      // A release that does not know the request keeps nothing.
      if (added || (is_ready && api.session().status() == 404)) continue;
      list.is_complete = false;
      print_error(printable(join({"warning: cannot ask node ", object_name(node),
                                  " for its kept data: ", added.error().message})) +
                  "\n");
    }
  }
  return {};
}

// The two replicas of a deleted claim are equal, and have one ID. The one on `node` is preferred.
void drop_equal_replicas(json::Node items, std::string_view node) {
  for (const json::Node item : items) {
    if (!item["replica"].boolean() || item["node"].string() == node) continue;
    size_t copies = 0;
    for (const json::Node other : items)
      copies += other["id"].string() == item["id"].string();
    if (copies > 1) items.remove_child(item);
  }
}

// The copies of one volume have the same ID on all nodes, so NODE/ID is accepted too.
Result<json::Node> find_by_id(json::Node items, std::string_view id) {
  json::Node found;
  for (const json::Node item : items) {
    const std::string full = join({item["node"].string(), "/", item["id"].string()});
    if (item["id"].string() != id && full != id) continue;
    if (found) return refused({"several nodes have data with this ID; write it as ", full});
    found = item;
  }
  if (!found)
    return refused({"no node keeps data with the ID ", id, "; see `coracle volume kept`"});
  return found;
}

// Only the data that one node has set aside have a known order.
Result<json::Node> find_newest(json::Node items, const Claim& claim) {
  // The wall clock decides only among data that were set aside within moments.
  const auto order = [](json::Node item) {
    return std::pair(item["sequence"].integer(), item["keptAt"].string());
  };
  json::Node found;
  for (const json::Node item : items) {
    if (item["namespace"].string() != claim.ns() || item["claim"].string() != claim.name())
      continue;
    if (found && (found["node"].string() != item["node"].string() || !found["sequence"] ||
                  !item["sequence"]))
      return refused({"there are several copies; name one by its ID in `coracle volume kept`"});
    if (!found || order(item) > order(found)) found = item;
  }
  if (!found)
    return refused({"no node keeps data of claim ", claim.ns(), "/", claim.name(),
                    "; see `coracle volume kept`"});
  return found;
}

Result<> create_claim_like(Claim& claim, json::Node kept) {
  if (kept["capacity"].string().empty())
    return refused({"the claim does not exist, and its size is not known; create it first"});
  json::Tree tree;
  const json::Node spec = tree.make_object();
  spec.set("storageClassName", kept["class"].string());
  spec.array("accessModes").append(kept["accessMode"].string());
  spec.object("resources").object("requests").set("storage", kept["capacity"].string());
  if (Result<> created = claim.create(spec); !created)
    return created.error().code == Code::kNotFound
               ? refused({"create the namespace ", claim.ns(), " first"})
               : created;
  print(join({"created claim ", claim.name(), "\n"}));
  print_error(
      "It has no labels or annotations. If it is to be backed up, label it with "
      "coracle.io/backup=true.\n");
  return {};
}

}  // namespace

Result<> list_kept_data(VolumeApi& api, const Config& config) {
  KeptList list;
  TRY(read_kept_list(api, list));
  for (const json::Node item : list.items) {
    const std::string_view ns = item["namespace"].string();  // empty: it is not known
    if (!config.claim_namespace.empty() && !ns.empty() && ns != config.claim_namespace)
      list.items.remove_child(item);
  }
  list.tree.root().set("complete", list.is_complete);
  if (wants_json(config))
    print_json(list.tree.root());
  else
    print_table(kKeptColumns, list.items);
  return {};
}

Result<> recover_claim(VolumeApi& api, Claim& claim, std::string_view id, const Config& config) {
  KeptList list;
  TRY(read_kept_list(api, list));
  Result<> loaded = claim.load();
  if (!loaded && api.session().status() != 404) return loaded;
  if (id.find('/') == std::string_view::npos)
    drop_equal_replicas(list.items, loaded ? claim.node_name() : "");
  const json::Node kept =
      TRY(id.empty() ? find_newest(list.items, claim) : find_by_id(list.items, id));
  if (!loaded) TRY(create_claim_like(claim, kept));
  const std::string_view holder = kept["node"].string();
  Replacement replacement(api, claim, config);
  TRY(replacement.prepare(holder));
  if (replacement.node() != holder)
    return refused({"the data are on node ", holder, ", but node ", replacement.node(),
                    " serves the claim; let its Pod run on ", holder, " first"});
  api::VolumeTransfer wanted = replacement.wanted_transfer();
  wanted.source = kept["id"].string();
  Transfer transfer(api, claim);
  TRY(transfer.begin(wanted));
  if (Result<> done = transfer.wait_until_completed(); !done) {
    if (kept["replica"].boolean())
      done.error().message +=
          "; if `coracle volume kept` lists another replica, name it as NODE/ID";
    return done;
  }
  print(
      printable(join({"recovered ", claim.name(), " from ", wanted.source, " on node ", holder})) +
      "\n");
  replacement.print_way_back();
  return {};
}

Result<> discard_kept_data(VolumeApi& api, std::string_view id) {
  KeptList list;
  TRY(read_kept_list(api, list));
  std::vector<json::Node> copies;
  for (const json::Node item : list.items) {
    if (item["replica"].boolean() && item["id"].string() == id) copies.push_back(item);
  }
  if (copies.empty()) copies.push_back(TRY(find_by_id(list.items, id)));
  for (const json::Node kept : copies) {
    const std::string_view holder = kept["node"].string();
    TRY(api.post(volume_route(holder, http::percent_encode(kept["id"].string()), "discard")));
    print(join({"discarded ", id, " on node ", holder, "\n"}));
  }
  return {};
}

}  // namespace coracle::cli
