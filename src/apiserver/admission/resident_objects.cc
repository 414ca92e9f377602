// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/resident_objects.h"

#include <algorithm>

#include "apiserver/admission/admission.h"
#include "apiserver/exchange.h"
#include "base/bytes.h"
#include "budget/budget.h"

namespace coracle::apiserver {

struct ResidentObjects::Group {
  const char* name;
  const api::Kind* kinds[4];
  uint64_t namespace_mib;  // 0: no limit of its own
  uint64_t cluster_mib;
  bool grows_with_memory;  // of this server. The limits above are those of the smallest.
};

const ResidentObjects::Group* ResidentObjects::group_of(const api::Kind& kind) {
  // A policy takes five times its text on each node, however small that node is.
  static constexpr Group kGroups[] = {
      {"NetworkPolicies", {&api::kNetworkPolicy}, 2, 4, false},
      {"roles and their bindings",
       {&api::kRole, &api::kRoleBinding, &api::kClusterRole, &api::kClusterRoleBinding},
       3,
       8,
       true},
      {"Services and EndpointSlices", {&api::kService, &api::kEndpointSlice}, 6, 10, true},
      {"CustomResourceDefinitions", {&api::kCustomResourceDefinition}, 0, 8, true},
  };
  for (const Group& group : kGroups) {
    if (std::ranges::find(group.kinds, &kind) != std::end(group.kinds)) return &group;
  }
  return nullptr;
}

ResidentObjects::~ResidentObjects() {
  if (!totals_.empty()) store_.unsubscribe(*this);
}

ResidentObjects::Totals ResidentObjects::count(const Group& group) const {
  Totals totals;
  for (const api::Kind* kind : group.kinds) {
    if (kind == nullptr) break;
    api::for_each(store_, *kind, {}, [&](const api::ObjectRef& object) {
      totals.all += object->text().size();
      totals.by_namespace[std::string(object->ns())] += object->text().size();
    });
  }
  return totals;
}

void ResidentObjects::on_change(const api::Change& change) {
  const auto found = totals_.find(group_of(change.after->kind()));
  if (found == totals_.end() || change.type == api::ChangeType::kDeleted) return;
  const size_t size = change.after->text().size();
  const size_t added = size - std::min(size, change.before ? change.before->text().size() : 0);
  found->second.all += added;
  found->second.by_namespace[std::string(change.after->ns())] += added;
}

Result<> ResidentObjects::admit(const Parts& parts, const Request& request) {
  constexpr uint64_t kGuaranteedBytes = 64 * 1024;  // of each namespace, whatever others have
  const Group* group = group_of(*request.kind);
  const size_t before = request.stored ? request.stored->text().size() : 0;
  if (group == nullptr || request.http.path.empty() || request.effect.text.size() <= before ||
      (request.stored && request.stored->deleting()))
    return {};
  const uint64_t added = request.effect.text.size() - before;
  const uint64_t scale =
      group->grows_with_memory
          ? std::min<uint64_t>(parts.budget.request_bytes_max / budget::request_bytes_max(0), 1024)
          : 1;
  const uint64_t namespace_mib = group->namespace_mib * scale;
  const uint64_t cluster_mib = group->cluster_mib * scale;
  const auto excess = [&](const Totals& totals) -> std::string {
    const auto own = totals.by_namespace.find(request.ns);
    const uint64_t of_namespace = added + (own == totals.by_namespace.end() ? 0 : own->second);
    if (!request.ns.empty() && of_namespace > namespace_mib << 20)
      return join({std::to_string(namespace_mib), " MiB for a namespace"});
    if (of_namespace > kGuaranteedBytes && totals.all + added > cluster_mib << 20)
      return join({std::to_string(cluster_mib), " MiB for the cluster"});
    return {};
  };
  if (totals_.empty()) store_.subscribe(*this);
  const auto [totals, is_new] = totals_.try_emplace(group);
  if (is_new || !excess(totals->second).empty()) totals->second = count(*group);
  const std::string limit = excess(totals->second);
  if (limit.empty()) return {};
  return forbidden(request, join({"the ", group->name,
                                  " would take too much memory: the limit for "
                                  "their total size is ",
                                  limit}));
}

}  // namespace coracle::apiserver
