// SPDX-License-Identifier: GPL-2.0-or-later
// Garbage collector: follows ownerReferences (upstream pkg/controller/garbagecollector). One key is
// one object, looked at in both roles: as a dependent (are its owners gone?) and as an owner that
// waits for its dependents (foreground, orphan).
#include <algorithm>
#include <vector>

#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"
#include "base/sort.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/read_ahead.h"
#include "controllers/rows.h"
#include "controllers/skim.h"
#include "json/query.h"

namespace coracle::controllers {

namespace {

constexpr std::string_view kForeground = "foregroundDeletion";
constexpr std::string_view kOrphan = "orphan";
constexpr size_t kCallsPerPlan = 256;
constexpr size_t kSearchesPerPlan = 4;  // Each reads all namespaces, only to explain a deletion.
constexpr size_t kEventsPerPlan = 4;    // Each holds the name, which may be very long.
constexpr Duration kJustMade = seconds(10);

// Whether `is_wanted` is true for a dependent. It sees them one at a time, as they may be large,
// and no more than kCallsPerPlan. If there are that many, the result is `otherwise`.
template <class F>
bool any_dependent(const api::State& state, std::string_view uid, bool otherwise, F&& is_wanted) {
  struct Search final : api::Visitor {
    explicit Search(F& f) : is_wanted(f) {}
    bool visit(const api::ObjectRef& object) override {
      found = is_wanted(object);
      return !found && ++seen < kCallsPerPlan;
    }
    F& is_wanted;
    size_t seen = 0;
    bool found = false;
  } search(is_wanted);
  api::list_related(state, api::related(api::Relation::kOwner, {uid}), search);
  return search.found || (otherwise && search.seen == kCallsPerPlan);
}

bool has_dependents(const api::State& state, std::string_view uid) {
  return any_dependent(state, uid, true, [](const api::ObjectRef&) { return true; });
}

bool has_unreadable_dependent(const api::State& state, std::string_view uid) {
  struct Search final : api::Visitor {
    bool visit(const api::ObjectRef&) override { return !found; }
    void on_unreadable(std::string_view) override { found = true; }
    bool found = false;
  } search;
  api::list_related(state, api::related(api::Relation::kOwner, {uid}), search);
  return search.found;
}

enum class OwnerState : uint8_t { kThere, kGone, kWaitsForDependents, kUnknown, kMisplaced };

OwnerState look_at_owner(const api::State& state, json::Node reference, std::string_view ns) {
  const api::Kind* kind = kind_of(reference);
  if (kind == nullptr)
    return OwnerState::kUnknown;  // never delete because of a kind that is not served
  // A cluster-scoped dependent cannot have an owner in a namespace.
  if (kind->namespaced && ns.empty()) return OwnerState::kMisplaced;
  const std::string_view where = kind->namespaced ? ns : std::string_view();
  const api::ObjectRef owner = state.get(*kind, where, reference["name"].string());
  if (!owner && !state.lacks(*kind, where, reference["name"].string())) return OwnerState::kUnknown;
  if (!owner || owner->uid() != reference["uid"].string()) return OwnerState::kGone;
  if (!owner->deleting()) return OwnerState::kThere;
  json::Tree tree;
  return has_finalizer(owner->parse(tree), kForeground) ? OwnerState::kWaitsForDependents
                                                        : OwnerState::kThere;
}

api::Call drop_references(const Parsed& object, std::vector<std::string_view> uids) {
  sort(uids);
  json::Tree tree;
  const json::Node kept = tree.make_object().object("metadata").array("ownerReferences");
  for (const json::Node reference : object.node["metadata"]["ownerReferences"]) {
    if (!std::binary_search(uids.begin(), uids.end(), reference["uid"].string()))
      kept.append(reference);
  }
  if (kept.size() == 0) tree.root()["metadata"].set_null("ownerReferences");
  return merge_patch_call(object, json::write(tree.root()));
}

api::Call drop_finalizer(const Parsed& object, std::string_view name) {
  const Parsed next = parse(object.ref);
  remove_finalizer(next.node, name);
  return update_call(next);
}

// A dependent that waits for `object` itself closes a circle: then its owners stop waiting for it.
bool is_in_circle(const Now& now, const Parsed& object) {
  return any_dependent(now.state, object.ref->uid(), false, [](const api::ObjectRef& dependent) {
    json::Tree tree;
    return dependent->deleting() && has_finalizer(parse_head(*dependent, tree), kForeground);
  });
}

api::Call unblock_owners(const Parsed& object) {
  json::Tree tree;
  const json::Node references = tree.make_object().object("metadata").array("ownerReferences");
  for (const json::Node reference : object.node["metadata"]["ownerReferences"])
    references.append(reference).set("blockOwnerDeletion", false);
  return merge_patch_call(object, json::write(tree.root()));
}

bool blocks_owners(json::Node object) {
  for (const json::Node reference : object["metadata"]["ownerReferences"]) {
    if (reference["blockOwnerDeletion"].boolean()) return true;
  }
  return false;
}

// The owner of a dependent that was just made lives in another namespace: whoever made it must be
// told why it goes. Older dependents lost their owner; looking for that everywhere would cost much
// where one had many.
bool lives_elsewhere(const Now& now, const Parsed& dependent, json::Node reference) {
  const api::Kind* kind = kind_of(reference);
  const auto made = parse_rfc3339(dependent.node["metadata"]["creationTimestamp"].string());
  if (!kind->namespaced || !made || now.wall - *made > kJustMade) return false;
  struct Search final : api::Visitor {
    Search(const api::State& in, const api::Kind& of, json::Node named)
        : state(in),
          kind(of),
          reference(named) {}
    bool visit(const api::ObjectRef& ns) override {
      const api::ObjectRef owner = state.get(kind, ns->name(), reference["name"].string());
      is_found = owner && owner->uid() == reference["uid"].string();
      return !is_found && --namespaces_left > 0;
    }
    const api::State& state;
    const api::Kind& kind;
    json::Node reference;
    size_t namespaces_left = 256;
    bool is_found = false;
  } search(now.state, *kind, reference);
  now.state.list(api::kNamespace, {}, search);
  return search.is_found;
}

api::Note misplaced_owner(const Parsed& object, json::Node reference) {
  return {object.ref,
          true,
          "OwnerRefInvalidNamespace",
          join({"ownerRef [", reference["apiVersion"].string(), "/", reference["kind"].string(),
                ", namespace: ", object.ref->ns(), ", name: ", reference["name"].string(),
                ", uid: ", reference["uid"].string(), "] does not exist in namespace \"",
                object.ref->ns(), "\""}),
          {}};
}

// Upstream attemptToDeleteItem.
void plan_as_dependent(const Now& now, const Parsed& object, api::Plan& plan) {
  if (object.ref->deleting()) return;
  std::vector<std::string_view> dangling;
  std::vector<std::string_view> waiting;
  size_t solid = 0;
  for (const json::Node reference : object.node["metadata"]["ownerReferences"]) {
    switch (look_at_owner(now.state, reference, object.ref->ns())) {
      case OwnerState::kGone:
        if (dangling.size() < kSearchesPerPlan && lives_elsewhere(now, object, reference))
          plan.notes.push_back(misplaced_owner(object, reference));
        dangling.push_back(reference["uid"].string());
        break;
      case OwnerState::kWaitsForDependents:
        waiting.push_back(reference["uid"].string());
        break;
      case OwnerState::kMisplaced:
        if (plan.notes.size() < kEventsPerPlan)
          plan.notes.push_back(misplaced_owner(object, reference));
        ++solid;
        break;
      case OwnerState::kThere:
      case OwnerState::kUnknown:
        ++solid;
        break;
    }
  }
  if (dangling.empty() && waiting.empty()) return;
  if (solid > 0) {
    dangling.insert(dangling.end(), waiting.begin(), waiting.end());
    plan.calls.push_back(drop_references(object, dangling));
    return;
  }
  api::Call call = delete_call(*object.ref);
  if (!waiting.empty() && has_dependents(now.state, object.ref->uid())) {
    call.propagation = api::Propagation::kForeground;
    if (blocks_owners(object.node) && is_in_circle(now, object)) {
      plan.calls.push_back(unblock_owners(object));
      return;
    }
  } else if (has_finalizer(object.node, kOrphan)) {
    call.propagation = api::Propagation::kOrphan;
  } else if (has_finalizer(object.node, kForeground)) {
    call.propagation = api::Propagation::kForeground;
  }
  plan.calls.push_back(std::move(call));
}

void plan_orphaning(const Now& now, const Parsed& owner, api::Plan& plan) {
  any_dependent(now.state, owner.ref->uid(), false, [&](const api::ObjectRef& dependent) {
    plan.calls.push_back(drop_references(parse(dependent), {owner.ref->uid()}));
    return defer_if_full(plan);
  });
  if (!plan.calls.empty()) return;
  // An unreadable dependent would keep its reference, and be deleted once it is repaired.
  if (has_unreadable_dependent(now.state, owner.ref->uid()))
    plan.again_after = kRetryUnreadable;
  else
    plan.calls.push_back(drop_finalizer(owner, kOrphan));
}

// The dependents were woken by the owner's deletion and see to themselves.
void plan_foreground(const Now& now, const Parsed& owner, api::Plan& plan) {
  const std::string_view uid = owner.ref->uid();
  const auto blocks = [uid](const api::ObjectRef& dependent) {
    if (dependent->uid() == uid) return false;  // would wait for ever
    json::Tree tree;
    const json::Node owners = parse_head(*dependent, tree)["metadata"]["ownerReferences"];
    return find_by(owners, "uid", uid)["blockOwnerDeletion"].boolean();
  };
  if (!any_dependent(now.state, uid, true, blocks))
    plan.calls.push_back(drop_finalizer(owner, kForeground));
}

Result<api::Plan> plan_garbage(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef ref = now.state.get(*key.kind, key.ns, key.name);
  if (!ref) return plan;
  const Parsed object = parse(ref);
  if (ref->deleting() && has_finalizer(object.node, kOrphan))
    plan_orphaning(now, object, plan);
  else if (ref->deleting() && has_finalizer(object.node, kForeground))
    plan_foreground(now, object, plan);
  else
    plan_as_dependent(now, object, plan);
  return plan;
}

// Owners that are going may wait for this dependent.
void wake_owners(const api::Object& dependent, const api::State& state, Keys& keys) {
  if (!dependent.has_owners()) return;
  json::Tree tree;
  for (const json::Node reference : parse_head(dependent, tree)["metadata"]["ownerReferences"]) {
    const api::Kind* kind = kind_of(reference);
    if (kind == nullptr) continue;
    const api::ObjectRef owner = state.get(
        *kind, kind->namespaced ? dependent.ns() : std::string_view(), reference["name"].string());
    if (owner && owner->deleting()) keys.insert(key_of(*owner));
  }
}

// An object with owners or one that is going looks at itself; one that goes wakes all it owns; one
// that changed its owners wakes those that it has or had.
void wake(const News& change, const api::State& state, Keys& keys) {
  const api::Object& object = *change.after;
  const bool deleted = change.type == api::ChangeType::kDeleted;
  if (!deleted && !object.deleting() && change.before && has_same_owners(*change.before, object))
    return;
  if (!deleted && (object.has_owners() || object.deleting())) keys.insert(key_of(object));
  // Of an object that is being deleted, only the finalizers matter to its dependents.
  const auto finalizers = [](const api::ObjectRef& each) {
    return api::skim_value(each->text(), {"metadata", "finalizers"});
  };
  const bool is_unchanged = change.before && change.before->deleting() &&
                            finalizers(change.before) == finalizers(change.after);
  if (deleted || (object.deleting() && !is_unchanged))
    keys.insert_group(state, api::related(api::Relation::kOwner, {object.uid()}));
  if (change.before) wake_owners(*change.before, state, keys);
  if (deleted) wake_owners(object, state, keys);
}

constexpr Watch kWatches[] = {{nullptr, wake}};

}  // namespace

const Controller kGarbageCollector{"garbage-collector-controller", kWatches, plan_garbage};

}  // namespace coracle::controllers
