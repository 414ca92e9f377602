// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/controller.h"

#include "api/relations.h"
#include "controllers/owners.h"
#include "controllers/skim.h"

namespace coracle::controllers {

constexpr size_t kFewKeys = 32;

void Keys::insert_group(const api::State& state, api::Related members, const api::Kind* kind) {
  const KeyGroup group{members, kind};
  std::vector<api::Key> few;
  api::for_each_related_key(state, members, nullptr, [&few](const api::Key& key) {
    few.push_back(key);
    return few.size() <= kFewKeys;
  });
  if (few.size() > kFewKeys) return large_groups.push_back(group);
  for (api::Key& key : few) {
    if (group.includes(key)) insert(std::move(key));
  }
}

void wake_itself(const News& change, const api::State&, Keys& keys) {
  keys.insert(
      {&change.after->kind(), std::string(change.after->ns()), std::string(change.after->name())});
}

void wake_controller_of(const api::Kind& owners, const News& change, Keys& keys) {
  for (const News::Owner& owner : {change.owner_before(), change.owner()}) {
    if (owner.kind == owners.name && owner.api_version == api::group_version(owners))
      keys.insert({&owners, std::string(change.after->ns()), std::string(owner.name)});
  }
}

void wake_adopters_of(const api::Kind& owners,
                      const News& change,
                      const api::State& state,
                      Keys& keys) {
  const api::Object& object = *change.after;
  if (change.type == api::ChangeType::kDeleted || object.deleting() || change.owner().controls())
    return;
  if (change.before && has_same_owners(*change.before, object) &&
      has_same_labels(*change.before, object))
    return;  // who wants it has been asked
  wake_selectors_of(owners, object, state, keys);
}

void wake_selectors_of(const api::Kind& kind,
                       const api::Object& object,
                       const api::State& state,
                       Keys& keys) {
  for (const api::Related group : api::selectors_of(kind, object)) {
    // Their plans find out whether they select it, and many changes share one such pass.
    if (api::count_related(state, group, kFewKeys + 1) > kFewKeys) {
      keys.large_groups.push_back({group, &kind});
      continue;
    }
    api::for_each_related(state, group, [&](const api::ObjectRef& each) {
      json::Tree tree;
      const json::Node selector = api::parse_part(*each, {"spec", "selector"}, tree);
      if (matches_labels(api::LabelSelector::from_object(selector), object))
        keys.insert({&kind, std::string(each->ns()), std::string(each->name())});
    });
  }
}

}  // namespace coracle::controllers
