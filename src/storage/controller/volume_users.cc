// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/controller/volume_users.h"

#include "api/pod/claims.h"
#include "api/pod/pod_phase.h"
#include "api/pod/volume_transfer.h"
#include "api/relations.h"
#include "api/skim.h"
#include "base/search.h"
#include "controllers/summary.h"

namespace coracle::controllers {
namespace {

bool may_have_claims(const api::Object& pod) {
  return contains(pod.text(), "\"claimName\"") || contains(pod.text(), "\"volumeClaimTemplate\"");
}

void wake_if_csi(const api::ObjectRef& volume, Keys& keys) {
  if (volume && !api::skim(volume->text(), {"spec", "csi", "driver"}).empty())
    keys.insert({&api::kPersistentVolume, {}, std::string(volume->name())});
}

}  // namespace

api::ObjectRef bound_claim(const api::State& state, const api::Object& volume) {
  const std::string_view reference = api::skim_value(volume.text(), {"spec", "claimRef"});
  if (reference.empty()) return {};
  api::ObjectRef claim = state.get(api::kPersistentVolumeClaim, api::skim(reference, {"namespace"}),
                                   api::skim(reference, {"name"}));
  const bool is_bound = claim && claim->uid() == api::skim(reference, {"uid"}) &&
                        api::skim(claim->text(), {"spec", "volumeName"}) == volume.name();
  return is_bound ? claim : api::ObjectRef();
}

api::ObjectRef bound_volume(const api::State& state, std::string_view ns, std::string_view claim) {
  const api::ObjectRef object = state.get(api::kPersistentVolumeClaim, ns, claim);
  const std::string_view name = object ? api::skim(object->text(), {"spec", "volumeName"}) : "";
  return name.empty() ? api::ObjectRef() : state.get(api::kPersistentVolume, {}, name);
}

std::vector<VolumeUser> volume_users(const api::State& state, const api::Object& volume) {
  std::vector<VolumeUser> users;
  const api::ObjectRef claim = bound_claim(state, volume);
  if (!claim) return users;
  api::for_each_related(
      state, api::related(api::Relation::kClaimUser, {claim->ns(), claim->name()}),
      [&](const api::ObjectRef& pod) {
        if (api::is_bound_user(parse(pod).node, claim->name()))
          users.push_back({reference_to(*pod), std::string(api::node_of(*pod)), pod->deleting()});
      });
  return users;
}

void wake_volumes_of_pod(const News& change, const api::State& state, Keys& keys) {
  const bool is_same = change.type == api::ChangeType::kModified &&
                       change.node() == change.node_before() &&
                       change.has_ended() == change.had_ended() &&
                       change.after->deleting() == change.before->deleting();
  if (is_same || change.node().empty() || !may_have_claims(*change.after)) return;
  for (const std::string& claim : api::claims_of(parse(change.after).node))
    wake_if_csi(bound_volume(state, change.after->ns(), claim), keys);
}

void wake_volume_of_claim(const News& change, const api::State& state, Keys& keys) {
  const std::string_view name = api::skim(change.after->text(), {"spec", "volumeName"});
  if (!name.empty()) wake_if_csi(state.get(api::kPersistentVolume, {}, name), keys);
}

void wake_volumes_of_driver(const api::State& state, std::string_view driver, Keys& keys) {
  keys.insert_group(state, api::related(api::Relation::kVolumeOfDriver, {driver}));
}

}  // namespace coracle::controllers
