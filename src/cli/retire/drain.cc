// SPDX-License-Identifier: GPL-2.0-or-later
// What `kubectl drain --ignore-daemonsets --delete-emptydir-data` does.
#include "api/ownership.h"
#include "api/pod/pod_phase.h"
#include "base/bytes.h"
#include "cli/io/command_io.h"
#include "cli/io/pause.h"
#include "cli/retire/retirement.h"
#include "storage/cli/claim.h"

namespace coracle::cli {
namespace {

constexpr Duration kDrainPoll = milliseconds(500);
constexpr Duration kMentionWaitAfter = seconds(10);

std::string pod_name(json::Node pod) {
  return join({pod["metadata"]["namespace"].string(), "/", object_name(pod)});
}

// Those that have not ended, and do not belong to the device itself.
template <class Visit>
Result<> for_each_movable_pod(const Retirement& retirement, Visit visit) {
  const std::string selector = "spec.nodeName=" + retirement.name;
  for (PagedList list(retirement.api.session(),
                      {"/api/v1/pods", "fieldSelector=" + http::percent_encode(selector)});
       TRY(list.next());) {
    for (const json::Node pod : list.items()) {
      if (!api::has_ended(pod) && api::controller_of(pod)["kind"].string() != "DaemonSet" &&
          api::controller_of(pod)["kind"].string() != "Node")
        TRY(visit(pod));
    }
  }
  return {};
}

Result<> evict(const Retirement& retirement, json::Node pod) {
  ApiSession& session = retirement.api.session();
  const std::string path = join(
      {"/api/v1/namespaces/", pod["metadata"]["namespace"].string(), "/pods/", object_name(pod)});
  json::Tree tree;
  const json::Node eviction = tree.make_object();
  eviction.set("apiVersion", "policy/v1");
  eviction.set("kind", "Eviction");
  eviction.object("metadata").set("name", object_name(pod));
  eviction.object("deleteOptions").object("preconditions").set("uid", pod["metadata"]["uid"]);
  if (!retirement.config.disable_eviction) return retirement.api.post(path + "/eviction", eviction);
  http::Request deletion = session.new_request("DELETE", path);
  deletion.body = json::write(eviction["deleteOptions"]);
  TRY(session.ask(std::move(deletion)));
  return {};
}

}  // namespace

Result<> check_pods(const Retirement& retirement) {
  if (retirement.config.force || !retirement.is_up) return {};
  std::string pods;
  TRY(for_each_movable_pod(retirement, [&](json::Node pod) -> Result<> {
    if (api::controller_of(pod)["kind"].string().empty() && !pod["metadata"]["deletionTimestamp"])
      pods += "\n  " + pod_name(pod);
    return {};
  }));
  if (pods.empty()) return {};
  return refused({"no controller would replace these Pods of ", retirement.name, ":", pods,
                  "\nDelete them, or add --force."});
}

Result<> drain(Retirement& retirement) {
  VolumeApi& api = retirement.api;
  json::Tree cordon;
  cordon.make_object().object("spec").set("unschedulable", true);
  TRY(api.patch(retirement.node_path(), cordon.root()));
  std::string reported;
  for (const Mono start = api.machine().clock().now();; pause(api.machine(), kDrainPoll)) {
    if (Document node; api.get(retirement.node_path(), node))
      retirement.is_up = retirement.is_up && is_node_ready(node.root);
    if (!retirement.is_up) return {};  // Its Pods go with its Node.
    std::string obstacle;
    bool is_refused = false;
    TRY(for_each_movable_pod(retirement, [&](json::Node pod) -> Result<> {
      if (obstacle.empty()) obstacle = join({"the Pod ", pod_name(pod), " has not ended"});
      Result<> evicted = pod["metadata"]["deletionTimestamp"] ? Result<>() : evict(retirement, pod);
      if (evicted || api.session().status() == 404 || api.session().status() == 409) return {};
      if (api.session().status() == 403) return evicted;
      obstacle = join({"the Pod ", pod_name(pod), " is not evicted: ", evicted.error().message});
      is_refused = true;
      return {};
    }));
    if (obstacle.empty()) return {};
    const bool is_slow = api.machine().clock().now() - start > kMentionWaitAfter;
    if ((is_refused || is_slow) && std::exchange(reported, obstacle) != obstacle)
      print_error(join({"waiting: ", obstacle, "\n"}));
    if (!retirement.is_overdue(start)) continue;
    return refused({obstacle, "\nNothing was erased, and the node stays cordoned. Run the command ",
                    "again",
                    is_refused ? "; --disable-eviction ignores disruption budgets." : "."});
  }
}

}  // namespace coracle::cli
