// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/resident_objects.h"

#include <algorithm>

#include "api/kinds/admissionregistration/admission_policy.h"
#include "api/kinds/admissionregistration/webhook_configuration.h"
#include "api/skim.h"
#include "apiserver/admission/admission.h"
#include "apiserver/exchange.h"
#include "base/bytes.h"
#include "budget/budget.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kParsedValueBytes = 32;  // about what it takes in a json::Tree

// Of compact JSON. An empty list or object counts twice.
size_t count_values(std::string_view text) {
  size_t count = 0;
  std::string_view ignored;
  for (api::Skimmer skimmer(text); !skimmer.rest().empty();) {
    const char next = skimmer.rest().front();
    if (next == ',' || next == '[' || next == '{') ++count;
    if (next == '"' ? !skimmer.take_string(ignored) : !skimmer.take(next)) break;
  }
  return count;
}

uint64_t percent_of_smallest(const budget::Budget& budget) {
  const uint64_t smallest = budget::request_bytes_max(0);
  return 100 * std::clamp<uint64_t>(budget.request_bytes_max, smallest, 1024 * smallest) / smallest;
}

// The proxy, the Endpoints and the EndpointSlices each hold all of them again.
Result<> check_service_ports(const Parts& parts, const Request& request) {
  constexpr uint64_t kPortsMax = 12'288;  // of the smallest server
  const uint64_t limit = kPortsMax * percent_of_smallest(parts.budget) / 100;
  const size_t count = request.object["spec"]["ports"].size();
  if (count <= limit || count <= request.old["spec"]["ports"].size()) return {};
  return forbidden(request, join({"a Service may have at most ", std::to_string(limit),
                                  " ports with this server's memory"}));
}

}  // namespace

struct ResidentObjects::Group {
  const char* name;
  const api::Kind* kinds[4];
  uint64_t namespace_mib;  // 0: no limit of its own
  uint64_t cluster_mib;
  bool grows_with_memory;  // of this server. The limits above are those of the smallest.
  const char* parsed_member = nullptr;  // which the server keeps as a tree

  size_t size_of(std::string_view text) const {
    if (parsed_member == nullptr) return text.size();
    return std::max(text.size(),
                    kParsedValueBytes * count_values(api::skim_value(text, {parsed_member})));
  }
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
      {"PersistentVolumes and CSIDrivers",
       {&api::kPersistentVolume, &api::kCSIDriver},
       0,
       12,
       true},
      {"admission policies and their bindings",
       {&api::kValidatingAdmissionPolicy, &api::kValidatingAdmissionPolicyBinding,
        &api::kMutatingAdmissionPolicy, &api::kMutatingAdmissionPolicyBinding},
       0,
       2,
       true,
       "spec"},
      {"webhook configurations",
       {&api::kValidatingWebhookConfiguration, &api::kMutatingWebhookConfiguration},
       0,
       2,
       true,
       "webhooks"},
  };
  for (const Group& group : kGroups) {
    if (std::ranges::find(group.kinds, &kind) != std::end(group.kinds)) return &group;
  }
  return nullptr;
}

void ResidentObjects::Totals::add(std::string_view ns, size_t bytes) {
  all += bytes;
  by_namespace[std::string(ns)] += bytes;
}

void ResidentObjects::Totals::subtract(std::string_view ns, size_t bytes) {
  const auto own = by_namespace.find(ns);
  if (own == by_namespace.end()) return;
  bytes = std::min(own->second, bytes);
  ASSERT(own->second <= all);
  all -= bytes;
  own->second -= bytes;
  if (own->second == 0) by_namespace.erase(own);
}

ResidentObjects::Totals ResidentObjects::count(const Group& group, budget::Pool& memory) const {
  constexpr size_t kRowCopies = 4;  // as stored, unpacked, as an object, and the next row
  budget::Reservation reading;
  reading.open(memory, budget::reserved_owner("system:apiserver"));
  Totals totals;
  totals.counted_at = store_.version();
  for (const api::Kind* kind : group.kinds) {
    if (kind == nullptr) break;
    api::for_each(store_, *kind, {}, [&](const api::ObjectRef& object) {
      reading.force(std::max(reading.amount(), kRowCopies * object->text().size()));
      totals.add(object->ns(), group.size_of(object->text()));
    });
  }
  return totals;
}

void ResidentObjects::on_change(const api::Change& change) {
  const auto found = totals_.find(group_of(change.after->kind()));
  if (found == totals_.end() || change.version <= found->second.counted_at) return;
  auto& [group, totals] = *found;
  const std::string_view ns = change.after->ns();
  if (change.before) totals.subtract(ns, group->size_of(change.before->text()));
  if (change.type != api::ChangeType::kDeleted)
    totals.add(ns, group->size_of(change.after->text()));
}

Result<> ResidentObjects::admit(const Parts& parts, const Request& request) {
  constexpr uint64_t kGuaranteedBytes = 64 * 1024;  // of each namespace, whatever others have
  if (request.kind == &api::kService) TRY(check_service_ports(parts, request));
  const Group* group = group_of(*request.kind);
  if (group == nullptr) return {};
  const size_t before = request.stored ? group->size_of(request.stored->text()) : 0;
  const size_t after = group->size_of(request.effect.text);
  // A deletion may wait for a controller to change a phase, even when the reserve is used up.
  constexpr size_t kStatusChangeBytes = 128;
  const bool is_controller_update = request.stored && request.http.path.empty();
  if (after <= before + (is_controller_update ? kStatusChangeBytes : 0)) return {};
  if (totals_.empty()) subscription_ += store_.subscribe({this, &ResidentObjects::on_change});
  const auto [entry, is_new] = totals_.try_emplace(group);
  if (is_new) entry->second = count(*group, parts.budget.memory);
  const Totals& totals = entry->second;
  const uint64_t added = after - before;
  const auto own = totals.by_namespace.find(request.ns);
  const uint64_t of_namespace = added + (own == totals.by_namespace.end() ? 0 : own->second);

  const uint64_t percent = group->grows_with_memory ? percent_of_smallest(parts.budget) : 100;
  // Controllers, and whoever finalizes an object, go on when clients have reached the limit.
  const bool has_reserve =
      request.http.path.empty() || (request.stored && request.stored->deleting());
  const auto check = [&](uint64_t used, uint64_t base_mib, const char* scope) -> Result<> {
    const uint64_t mib = base_mib * percent / 100;
    if (used <= (mib << 20) + (has_reserve ? mib << 18 : 0)) return {};
    std::string message = join({"the ", group->name,
                                " would take too much memory: the limit for their total size is ",
                                std::to_string(mib), " MiB for ", scope});
    if (group->parsed_member != nullptr)
      message +=
          join({", and a value counts as at least ", std::to_string(kParsedValueBytes), " bytes"});
    return forbidden(request, message);
  };
  if (!request.ns.empty()) TRY(check(of_namespace, group->namespace_mib, "a namespace"));
  if (of_namespace <= kGuaranteedBytes) return {};
  return check(totals.all + added, group->cluster_mib, "the cluster");
}

}  // namespace coracle::apiserver
