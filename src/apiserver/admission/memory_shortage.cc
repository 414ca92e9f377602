// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/memory_shortage.h"

#include <algorithm>

#include "api/device/kinds.h"
#include "api/ownership.h"
#include "api/pod/pod_phase.h"
#include "api/relations.h"
#include "api/secret_types.h"
#include "apiserver/admission/admission.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kOwnersMax = 1024;
constexpr size_t kReplacementsMax = 256;
constexpr size_t kSmallGrowthBytes = 4096;

std::string_view controller_uid(json::Node owners) {
  return api::controller_among(owners)["uid"].string();
}

bool is_running(const api::Object& pod) {
  return !pod.deleting() && !api::node_of(pod).empty() && api::has_a_place(pod);
}

bool adds_labels_or_owners(const Request& request) {
  const auto grows = [&request](std::string_view member) {
    return api::skim_value(request.effect.text, {"metadata", member}).size() >
           api::skim_value(request.stored->text(), {"metadata", member}).size();
  };
  return grows("labels") || grows("ownerReferences");
}

// The index has an entry for each label of a Pod, each owner, and so on. Bindings and changes of
// phase add only a few.
bool adds_relations(const Request& request) {
  if (request.subresource != api::Subresource::kNone && !adds_labels_or_owners(request))
    return false;
  const Result<api::ObjectRef> after =
      api::make_object(request.stored->kind(), request.effect.text, request.stored->version());
  return after && api::relations_of(**after).size() > api::relations_of(*request.stored).size();
}

}  // namespace

void MemoryShortage::set_problem(std::string problem) {
  problem_ = std::move(problem);
  if (!problem_.empty()) return;
  lost_pods_.clear();
  replacements_.clear();
}

void MemoryShortage::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool is_pod = &object.kind() == &api::kPod;
  if (problem_.empty() || !object.has_owners() ||
      (!is_pod && &object.kind() != &api::kPersistentVolumeClaim))
    return;
  const bool is_lost = is_pod && change.before && is_running(*change.before) &&
                       (change.type == api::ChangeType::kDeleted || !is_running(object));
  if (!is_lost && change.type != api::ChangeType::kAdded) return;
  json::Tree tree;
  const std::string owner(
      controller_uid(api::parse_part(object, {"metadata", "ownerReferences"}, tree)));
  const auto entry = lost_pods_.find(owner);
  if (is_lost) {
    if (!owner.empty() && (entry != lost_pods_.end() || lost_pods_.size() < kOwnersMax))
      ++lost_pods_[owner];
    return;
  }
  if (is_pod ? entry == lost_pods_.end() : !is_replacement(owner)) return;
  if (is_pod && --entry->second == 0) lost_pods_.erase(entry);
  if (replacements_.size() == kReplacementsMax) replacements_.erase(replacements_.begin());
  replacements_.emplace_back(object.uid());
}

bool MemoryShortage::is_replacement(std::string_view uid) const {
  return std::ranges::count(replacements_, uid) > 0;
}

// The shortage must be reported, running applications must heal, and devices must be able to join.
bool MemoryShortage::is_exempt(const Request& request) const {
  const api::Kind& kind = api::stored_kind(*request.kind);
  const json::Node owners = request.object["metadata"]["ownerReferences"];
  if (&kind == &api::kEvent) return owners.size() == 0;          // Only its owners take memory.
  if (&kind == &api::kResourceQuota) return owners.size() == 0;  // It can stop the cause.
  if (&kind == &api::kPod) return lost_pods_.contains(controller_uid(owners));
  if (&kind == &api::kPersistentVolumeClaim || &kind == &api::kResourceClaimKind)
    return is_replacement(controller_uid(owners));
  if (&kind == &api::kPersistentVolume)
    return is_replacement(request.object["spec"]["claimRef"]["uid"].string());
  if (&kind == &api::kVolumeAttachment) return request.http.path.empty();  // by the controller
  if (&kind == &api::kSecret)
    return request.ns == "kube-system" && owners.size() == 0 &&
           request.object["type"].string() == api::kBootstrapTokenType;
  return !kind.is_custom && std::ranges::count(api::all_kinds(), &kind) == 0;  // It is not stored.
}

Result<> MemoryShortage::admit_create(const Request& request) const {
  if (problem_.empty() || request.subresource != api::Subresource::kNone ||
      !request.user.node().empty() || is_exempt(request))
    return {};
  return forbidden(request, problem_);
}

// What nodes and controllers write, and what finalizes an object, goes on.
Result<> MemoryShortage::admit_update(const Request& request) const {
  if (problem_.empty() || !request.stored || request.stored->deleting() ||
      request.http.path.empty() || !request.user.node().empty())
    return {};
  if (request.effect.text.size() > request.stored->text().size() + kSmallGrowthBytes ||
      adds_relations(request))
    return forbidden(request, problem_);
  return {};
}

}  // namespace coracle::apiserver
