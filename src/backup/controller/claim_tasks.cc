// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/claim_tasks.h"

#include "api/pod/claims.h"
#include "api/pod/volume_transfer.h"
#include "api/relations.h"
#include "api/skim.h"
#include "backup/api/protocol.h"
#include "storage/api/volume_access.h"

namespace coracle::backup {
namespace {

bool is_labelled(const api::Object& claim) {
  return api::skim(claim.text(), {"metadata", "labels", api::kBackupLabel}) == "true";
}

bool has_volume(const api::Object& claim) {
  return has_word("Bound Lost", ' ', api::skim(claim.text(), {"status", "phase"}));
}

std::string_view own_schedule(const api::Object& claim) {
  return api::skim(claim.text(), {"metadata", "annotations", kScheduleAnnotation});
}

Result<api::ObjectRef> readable_volume(const api::State& state, const api::Object& claim) {
  api::ObjectRef volume =
      state.get(api::kPersistentVolume, {}, api::skim(claim.text(), {"spec", "volumeName"}));
  if (!volume || api::skim(volume->text(), {"spec", "claimRef", "uid"}) != claim.uid())
    return fail(Code::kNotFound, "no PersistentVolume is bound to it");
  json::Tree tree;
  const json::Node root = volume->parse(tree);
  if (const std::string_view type = api::unsupported_volume_type(root); !type.empty())
    return fail(Code::kBadRequest, join({type, " volumes cannot be backed up; remove the label"}));
  if (api::transfer_of(root).locks_volume())
    return fail(Code::kUnavailable, "it is being moved or imported");
  return volume;
}

bool is_on_node(const api::Object& volume, const api::ObjectRef& node) {
  json::Tree volume_tree;
  json::Tree node_tree;
  return node && api::is_served_by(volume.parse(volume_tree), node->parse(node_tree));
}

// `visit` gets each running Pod of the claim.
template <class Visit>
void for_each_user(const api::State& state, const api::Object& claim, Visit visit) {
  const api::Related users = api::related(api::Relation::kClaimUser, {claim.ns(), claim.name()});
  api::for_each_related(state, users, [&](const api::ObjectRef& pod) {
    if (pod->ns() != claim.ns()) return;
    json::Tree tree;
    if (api::is_bound_user(pod->parse(tree), claim.name())) visit(tree.root());
  });
}

// Many nodes can read an NFS volume, but only that of its Pod can freeze that Pod.
Result<api::ObjectRef> node_of(const api::State& state,
                               const api::Object& claim,
                               const api::Object& volume) {
  api::ObjectRef found;
  const auto consider = [&](const api::ObjectRef& node) {
    if (!found && is_on_node(volume, node)) found = node;
  };
  for_each_user(state, claim, [&](json::Node pod) {
    consider(state.get(api::kNode, {}, pod["spec"]["nodeName"].string()));
  });
  if (!found) api::for_each(state, api::kNode, {}, consider);
  if (!found) return fail(Code::kUnavailable, "no Node has its volume");
  return found;
}

Result<> add_claim(Task& task, const api::Object& claim, const api::Object& volume) {
  json::Tree tree;
  json::Tree volume_tree;
  if (const std::optional<Duration> limit = TRY(claim_freeze_limit(claim.parse(tree))))
    task.freeze_limit = std::min(task.freeze_limit.value_or(*limit), *limit);
  task.claims.push_back({claim_series(claim.ns(), claim.name()), std::string(claim.uid()),
                         std::string(volume.name()), named_directory(volume.parse(volume_tree))});
  return {};
}

}  // namespace

std::vector<ScheduledClaim> labelled_claims(const api::State& state, Duration default_interval) {
  std::vector<ScheduledClaim> claims;
  api::for_each_related(
      state, api::related(api::Relation::kClaimForBackup), [&](const api::ObjectRef& claim) {
        if (!is_labelled(*claim) || !has_volume(*claim)) return;
        json::Tree tree;
        claims.push_back({claim_series(claim->ns(), claim->name()), std::string(claim->uid()),
                          claim_schedule(claim->parse(tree), default_interval)});
      });
  return claims;
}

AcceptedShrinks accepted_shrinks(const api::State& state) {
  AcceptedShrinks accepted;
  api::for_each_related(
      state, api::related(api::Relation::kClaimForBackup), [&](const api::ObjectRef& claim) {
        if (const std::optional<Wall> time = parse_rfc3339(
                api::skim(claim->text(), {"metadata", "annotations", kAcceptShrinkAnnotation})))
          accepted[claim_series(claim->ns(), claim->name())] = *time;
      });
  return accepted;
}

std::vector<std::string> unlabelled_successors(const api::State& state,
                                               std::span<const Backup> newest) {
  std::vector<std::string> found;
  for (const Backup& backup : newest) {
    const api::ObjectRef claim = claim_of_series(state, backup.series);
    if (!claim || !api::skim(claim->text(), {"metadata", "labels", api::kBackupLabel}).empty())
      continue;
    const auto is_its_own = [&](const Backup& each) {
      return each.series == backup.series && each.owner == backup_owner(each.cluster, claim->uid());
    };
    if (std::ranges::none_of(newest, is_its_own) &&
        (found.empty() || found.back() != backup.series))
      found.push_back(backup.series);
  }
  return found;
}

// A claim that has just been bound is still empty. It waits for the next round, unless it has a
// schedule of its own.
bool changes_labelled_claims(const api::Change& change) {
  const api::Object& claim = *change.after;
  if (&claim.kind() != &api::kPersistentVolumeClaim || !change.before) return false;
  const api::Object& before = *change.before;
  if (is_labelled(before) != (change.type != api::ChangeType::kDeleted && is_labelled(claim)))
    return true;
  const auto freeze_limit = [](const api::Object& each) {
    return api::skim(each.text(), {"metadata", "annotations", kFreezeLimitAnnotation});
  };
  return is_labelled(claim) &&
         (own_schedule(before) != own_schedule(claim) ||
          freeze_limit(before) != freeze_limit(claim) ||
          (!own_schedule(claim).empty() && has_volume(before) != has_volume(claim)));
}

api::ObjectRef claim_of_series(const api::State& state, std::string_view series) {
  const std::vector<std::string_view> names = split(series, '/');
  return names.size() == 3 ? state.get(api::kPersistentVolumeClaim, names[1], names[2])
                           : api::ObjectRef();
}

// A claim that cannot join is left for a task of its own, which names the cause.
Result<Task> claim_task(const api::State& state,
                        std::string_view series,
                        std::string_view own_node) {
  std::vector<api::ObjectRef> claims{claim_of_series(state, series)};
  if (!claims[0]) return fail(Code::kNotFound, "it does not exist");
  const api::ObjectRef volume = TRY(readable_volume(state, *claims[0]));
  const api::ObjectRef node = TRY(node_of(state, *claims[0], *volume));
  Task task{.kind = Task::Kind::kClaims,
            .node = std::string(node->name()),
            .is_own_node = node->name() == own_node};
  TRY(add_claim(task, *claims[0], *volume));
  for (size_t next = 0; next < claims.size(); ++next) {
    std::vector<std::string> names;
    for_each_user(state, *claims[next], [&](json::Node pod) {
      std::ranges::copy(api::claims_of(pod), std::back_inserter(names));
    });
    for (const std::string& name : names) {
      const api::ObjectRef other = state.get(api::kPersistentVolumeClaim, claims[0]->ns(), name);
      const auto is_same = [&](const api::ObjectRef& each) { return each->name() == name; };
      if (!other || !is_labelled(*other) || std::ranges::any_of(claims, is_same)) continue;
      const Result<api::ObjectRef> its_volume = readable_volume(state, *other);
      if (!its_volume || !is_on_node(**its_volume, node)) continue;
      TRY(add_claim(task, *other, **its_volume).with(join({"claim ", name, " of the same Pod"})));
      claims.push_back(other);
    }
    if (claims.size() > kVolumesPerSessionMax)
      return fail(Code::kTooLarge,
                  "more than 32 labelled claims share its Pods; label fewer of them");
  }
  return task;
}

}  // namespace coracle::backup
