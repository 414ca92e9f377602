// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/health.h"

#include "base/bytes.h"
#include "base/error_reason.h"
#include "json/tree.h"

namespace coracle::control {

std::string read_boot_id(port::Disk& disk) {
  const Result<std::string> text = disk.read_file("/proc/sys/kernel/random/boot_id");
  return text ? std::string(trim(*text)) : std::string();
}

Result<> check_member_health(store::Store& store) {
  const store::Standing standing = store.membership().standing();
  if (standing.removed) return fail(Code::kUnavailable, "this server was removed from the cluster");
  if (standing.damaged) return fail(Code::kUnavailable, "this server's store is damaged");
  if (standing.failed || standing.stalled)
    return fail(Code::kUnavailable, "this server cannot write to its store");
  if (store.figures().read_only)
    return with_reason(
        fail(Code::kUnavailable,
             "this server cannot write to its store: its data disk is full; free space there"),
        kStoreDiskIsFull);
  if (standing.leader == raft::kNobody)
    return fail(Code::kUnavailable, "this server has no quorum");
  if (!store.may_serve_cached())
    return fail(Code::kUnavailable, "this server has not caught up with the leader");
  if (const std::string key = store.figures().unreadable_key; !key.empty())
    return fail(Code::kUnavailable, "this server's database has a damaged copy of " + key);
  return {};
}

Result<> check_node_health(const api::State& state,
                           std::string_view name,
                           std::string_view boot_id) {
  const api::ObjectRef node = state.get(api::kNode, {}, name);
  json::Tree tree;
  const json::Node status = node ? node->parse(tree)["status"] : json::Node();
  if (status["nodeInfo"]["bootID"].string() != boot_id || !status["conditions"])
    return fail(Code::kUnavailable,
                join({"node \"", name, "\" has not reported its status since this boot"}));
  std::string_view cause;
  for (const json::Node condition : status["conditions"]) {
    if (condition["type"].string() != "Ready") continue;
    if (condition["status"].string() == "True") return {};
    cause = condition["message"].string();
  }
  return fail(Code::kUnavailable, join({"node \"", name, "\" is not Ready: ", cause}));
}

}  // namespace coracle::control
