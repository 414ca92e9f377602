// SPDX-License-Identifier: GPL-2.0-or-later
// Namespace life cycle: empties a namespace that is being deleted, Pods first, then lets go of it
// (upstream pkg/controller/namespace/deletion/namespaced_resources_deleter.go).
#include <map>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/search.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/pods.h"
#include "controllers/rows.h"

namespace coracle::controllers {

namespace {

constexpr size_t kDeletesPerPlan = 256;

// What is left, counted as the conditions tell it; sorted, so that they change only when it does.
struct Remains {
  using Counts = std::map<std::string, size_t, std::less<>>;
  Counts kinds;  // "pods." -> 2
  Counts finalizers;
  bool empty() const { return kinds.empty(); }
  size_t deleted_bytes = 0;  // by this plan
};

std::string tell(const Remains::Counts& counts, std::string_view between) {
  std::string out;
  for (const auto& [what, number] : counts)
    out += join(
        {out.empty() ? "" : ", ", what, between, std::to_string(number), " resource instances"});
  return out;
}

bool is_full(const api::Plan& plan, const Remains& remains) {
  return plan.calls.size() >= kDeletesPerPlan || remains.deleted_bytes >= limits::kSliceBytes;
}

// Deletes what is not being deleted yet; counts what is left, unless there is more to delete than
// one plan may.
class Sweep final : public api::Visitor {
 public:
  Sweep(std::string_view ns, api::Plan& plan, Remains& remains)
      : ns_(ns),
        plan_(plan),
        remains_(remains) {}
  bool visit(const api::ObjectRef& object) override {
    if (object->ns() != ns_) return false;
    if (!object->deleting()) {
      remains_.deleted_bytes += object->text().size();
      plan_.calls.push_back(delete_call(*object));
    }
    ++left;
    if (is_full(plan_, remains_)) return false;
    if (!contains(object->text(), "\"finalizers\":[\"")) return true;
    json::Tree tree;
    for (const json::Node finalizer : object->parse(tree)["metadata"]["finalizers"])
      ++remains_.finalizers[std::string(finalizer.string())];
    return true;
  }
  // It holds the namespace, and with a Pod all that the Pod may use, until it is repaired or
  // deleted.
  void on_unreadable(std::string_view) override {
    ++left;
    plan_.again_after = kRetryUnreadable;
  }
  size_t left = 0;

 private:
  std::string_view ns_;
  api::Plan& plan_;
  Remains& remains_;
};

bool empty_kind(
    const Now& now, const api::Kind& kind, std::string_view ns, api::Plan& plan, Remains& remains) {
  if (is_full(plan, remains)) return false;
  Sweep sweep(ns, plan, remains);
  now.state.list(kind, ns, sweep);
  if (sweep.left > 0) remains.kinds[join({kind.plural, ".", kind.group})] = sweep.left;
  return sweep.left == 0;
}

// Objects with finalizers or a grace period stay for a while. Each plan would read them all again.
void continue_deleting(const Now& now,
                       std::string_view ns,
                       const std::string& after,
                       api::Plan& plan) {
  const api::Kind* kind = api::parse_storage_key(after).kind;
  if (kind == nullptr) return;
  Remains remains;
  Sweep sweep(ns, plan, remains);
  now.state.list_after(*kind, after, sweep);
}

Remains empty(const Now& now, std::string_view ns, api::Plan& plan) {
  Remains remains;
  // Ordered deletion (KEP-5080): nothing that pods may need goes before the pods.
  if (!empty_kind(now, api::kPod, ns, plan, remains)) return remains;
  for (const api::Kind* kind : api::all_kinds()) {
    // Events go last and never hold a namespace up by being written during its end.
    if (kind->namespaced && kind != &api::kPod && kind != &api::kEvent)
      empty_kind(now, *kind, ns, plan, remains);
  }
  if (remains.empty()) empty_kind(now, api::kEvent, ns, plan, remains);
  return remains;
}

void report(const Now& now, const Parsed& ns, const Remains& remains, api::Plan& plan) {
  const Parsed next = parse(ns.ref);
  const json::Node status = next.node.object("status");
  const auto set = [&](std::string_view type, bool bad, std::string_view good_reason,
                       ConditionValue value) {
    value.type = type;
    value.status = bad ? "True" : "False";
    if (!bad) value.reason = good_reason;
    set_condition(status, value, now.wall);
  };
  set("NamespaceDeletionDiscoveryFailure", false, "ResourcesDiscovered",
      {{}, {}, {}, "All resources successfully discovered"});
  set("NamespaceDeletionGroupVersionParsingFailure", false, "ParsedGroupVersions",
      {{}, {}, {}, "All legacy kube types successfully parsed"});
  const bool refused = now.refusal != nullptr;
  set("NamespaceDeletionContentFailure", refused, "ContentDeleted",
      {{},
       {},
       "ContentDeletionFailed",
       refused ? "Failed to delete all resource types, 1 remaining: " + now.refusal->message
               : "All content successfully deleted, may be waiting on finalization"});
  const bool some = !remains.kinds.empty();
  set("NamespaceContentRemaining", some, "ContentRemoved",
      {{},
       {},
       "SomeResourcesRemain",
       some ? "Some resources are remaining: " + tell(remains.kinds, " has ")
            : "All content successfully removed"});
  const bool held = !remains.finalizers.empty();
  set("NamespaceFinalizersRemaining", held, "ContentHasNoFinalizers",
      {{},
       {},
       "SomeFinalizersRemain",
       held ? "Some content in the namespace has finalizers remaining: " +
                  tell(remains.finalizers, " in ")
            : "All content-preserving finalizers finished"});
  if (!json::equal(status, ns.node["status"]))
    plan.calls.push_back(update_call(next, api::Subresource::kStatus));
}

Result<api::Plan> plan_namespace(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kNamespace, {}, key.name);
  if (!object || !object->deleting()) return plan;
  const Parsed ns = parse(object);
  std::string forgotten;
  std::string& resume_after =
      now.memories != nullptr ? now.memories->of(key).resume_after : forgotten;
  continue_deleting(now, key.name, std::exchange(resume_after, {}), plan);
  const bool is_continued = !plan.calls.empty();
  const Remains remains = is_continued ? Remains() : empty(now, key.name, plan);
  if (is_continued || is_full(plan, remains)) {
    const api::Key& last = plan.calls.back().key;
    resume_after = api::storage_key(*last.kind, last.ns, last.name);
    plan.again_after = milliseconds(1);  // the rest, as soon as these are done
    return plan;
  }
  if (!remains.empty()) {
    report(now, ns, remains, plan);
    return plan;
  }
  const Parsed next = parse(object);
  const json::Node finalizers = next.node.object("spec").array("finalizers");
  for (const json::Node finalizer : finalizers) {
    if (finalizer.string() == "kubernetes") finalizers.remove_child(finalizer);
  }
  plan.calls.push_back(update_call(next, api::Subresource::kFinalize));
  return plan;
}

// The runner lets a plan that reads many objects rest, so thousands can end one by one. What
// changes before it is deleted is on its way.
void wake_deleting_namespace(const News& change, const api::State& state, Keys& keys) {
  const api::Object& object = *change.after;
  if (object.ns().empty()) return;
  const bool deleted = change.type == api::ChangeType::kDeleted;
  const bool let_go = object.deleting() && change.before && change.before->deleting() &&
                      &object.kind() != &api::kPod;
  if (!deleted && !let_go && change.before) return;
  const api::ObjectRef ns = state.get(api::kNamespace, {}, object.ns());
  if (ns && ns->deleting()) keys.insert({&api::kNamespace, {}, std::string(ns->name())});
}

constexpr Watch kWatches[] = {
    {&api::kNamespace, wake_itself},
    {nullptr, wake_deleting_namespace},
};

}  // namespace

const Controller kNamespaceController{"namespace-controller", kWatches, plan_namespace, nullptr};

}  // namespace coracle::controllers
