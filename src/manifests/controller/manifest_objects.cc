// SPDX-License-Identifier: GPL-2.0-or-later
#include "manifests/controller/manifest_objects.h"

#include <algorithm>

#include "api/crd/custom_kinds.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "manifests/api/manifest_file.h"
#include "manifests/controller/data_holders.h"

namespace coracle::cluster {

namespace {

std::string_view annotation_of(const api::Object& object, std::string_view name) {
  return api::skim(object.text(), {"metadata", "annotations", name});
}

api::Key key_in(const api::Kind& kind, const std::string& ns, const std::string& name) {
  if (!kind.namespaced) return {&kind, {}, name};
  return {&kind, ns.empty() ? "default" : ns, name};
}

// In any version that is served. The kind is null if there is none, and then no object either.
api::Key resolve_id(const ManifestObjectId& id) {
  for (const api::Kind* kind : api::all_kinds()) {
    if (kind->group == id.group && kind->name == id.kind) return key_in(*kind, id.ns, id.name);
  }
  for (const api::CustomKind* kind : api::custom_kinds()) {
    if (kind->served && kind->group == id.group && kind->name == id.kind)
      return key_in(*kind, id.ns, id.name);
  }
  return {};
}

// The object, and the Namespace and CustomResourceDefinition whose deletion would delete it.
void protect(const api::Key& key, std::set<api::Key>& needed) {
  if (key.kind == nullptr) return;
  needed.insert(key);
  if (!key.ns.empty()) needed.insert({&api::kNamespace, {}, key.ns});
  if (key.kind->is_custom)
    needed.insert({&api::kCustomResourceDefinition, {}, api::group_resource(*key.kind)});
}

bool asks_for_pruning(const api::State& state, const api::Key& key) {
  const api::ObjectRef stored = state.get(*key.kind, key.ns, key.name);
  return stored && annotation_of(*stored, kPruneAnnotation) == "true";
}

// Empty if the object may be pruned.
std::string reason_to_keep(const store::Store& store,
                           const api::Key& key,
                           const std::set<api::Key>& leaving) {
  const std::string data =
      asks_for_pruning(store, key) ? std::string() : data_held_by(store, key, leaving);
  return data.empty() ? protected_object_of(store, key) : data;
}

std::optional<api::Call> pruning_deletion(const api::State& state, const api::Key& key) {
  const api::ObjectRef stored = state.get(*key.kind, key.ns, key.name);
  if (!stored || stored->deleting() || annotation_of(*stored, api::kManifestAnnotation).empty() ||
      annotation_of(*stored, kPruneAnnotation) == "false")
    return std::nullopt;
  api::Call call;
  call.verb = api::CallVerb::kDelete;
  call.key = key;
  call.expected_uid = stored->uid();
  call.propagation = api::Propagation::kBackground;
  return call;
}

// The kinds that hold no state, and the prefix of their fields that an update cannot change.
constexpr std::pair<std::string_view, std::string_view> kReplaceableKinds[] = {
    {"Pod", "spec"},
    {"Job", "spec"},
    {"Deployment", "spec.selector"},
    {"DaemonSet", "spec.selector"},
    {"ResourceClaimTemplate", "spec"},
    {"RoleBinding", "roleRef"},
    {"ClusterRoleBinding", "roleRef"},
    {"PriorityClass", ""},
    {"RuntimeClass", "handler"},
    {"StorageClass", ""}};

// The denial of a policy or a webhook names no field.
bool is_replaceable(const api::Kind& kind, const Error& refusal) {
  const auto* row = std::ranges::find_if(kReplaceableKinds,
                                         [&](const auto& each) { return each.first == kind.name; });
  if (kind.is_custom || row == std::end(kReplaceableKinds)) return false;
  return refusal.code == Code::kInvalid && !refusal.causes.empty() &&
         std::ranges::all_of(refusal.causes, [&](const Cause& cause) {
           return !cause.field.empty() && cause.field.starts_with(row->second);
         });
}

// What the files that no server has any more have created, and `dropped`, if pruning may take it.
std::set<api::Key> leaving_objects(const store::Store& store,
                                   const ManifestRecords& records,
                                   std::set<api::Key> dropped,
                                   const std::set<api::Key>& needed) {
  for (const auto& [name, record] : records) {
    if (!record.digest.empty()) continue;
    for (const ManifestObjectId& id : record.objects)
      dropped.insert(resolve_id(id));
  }
  std::erase_if(dropped, [&](const api::Key& key) {
    return key.kind == nullptr || needed.contains(key) || !pruning_deletion(store, key) ||
           !reason_to_keep(store, key, {}).empty();
  });
  return dropped;
}

}  // namespace

int apply_rank(const api::ManifestObject& object) {
  if (has_word("Namespace CustomResourceDefinition", ' ', object.kind)) return 0;
  if (has_word("ServiceAccount ConfigMap Secret Service PriorityClass RuntimeClass StorageClass "
               "LimitRange ResourceQuota NetworkPolicy Role ClusterRole RoleBinding "
               "ClusterRoleBinding",
               ' ', object.kind))
    return 1;
  return object.kind.ends_with("WebhookConfiguration") || object.kind == "APIService" ? 3 : 2;
}

Result<api::Call> apply_call(const api::State& state,
                             const std::string& file,
                             const api::ManifestObject& object) {
  const api::Kind* kind = api::find_kind_by_name(object.api_version, object.kind);
  if (kind == nullptr || (kind->is_custom && !api::custom(*kind)->served))
    return fail(Code::kNotFound, join({"no matches for kind \"", object.kind, "\" in version \"",
                                       object.api_version, "\""}));
  api::Call call;
  call.key = key_in(*kind, object.ns, object.name);
  const api::ObjectRef stored = state.get(api::stored_kind(*kind), call.key.ns, call.key.name);
  if (stored && stored->deleting())
    return fail(Code::kConflict, "an earlier object of that name is still being deleted");
  json::Tree tree;
  const json::Node body = TRY(tree.parse(object.json));
  const json::Node metadata = body["metadata"];
  if (const json::Node given = metadata["annotations"];
      given && !given.is_null() && !given.is_object())
    return fail(Code::kBadRequest, "metadata.annotations must be a map");
  metadata["annotations"].remove(api::kManifestAnnotation);
  if (!stored || !annotation_of(*stored, api::kManifestAnnotation).empty())
    metadata.object("annotations").set(api::kManifestAnnotation, std::string_view(file));
  call.body = json::write(body);
  return call;
}

std::optional<api::Call> replacing_deletion(const store::Store& store,
                                            const api::ManifestObject& object,
                                            const Error& refusal) {
  const api::Kind* kind = api::find_kind_by_name(object.api_version, object.kind);
  if (kind == nullptr || !is_replaceable(*kind, refusal)) return std::nullopt;
  const api::Key key = key_in(*kind, object.ns, object.name);
  if (!data_held_by(store, key, {}).empty() || !protected_object_of(store, key).empty())
    return std::nullopt;
  return pruning_deletion(store, key);
}

PrunePlan plan_prune(const store::Store& store,
                     const ManifestRecords& records,
                     const std::string& file,
                     const std::set<ManifestObjectId>& kept) {
  std::set<api::Key> dropped;
  for (const ManifestObjectId& id : records.find(file)->second.objects) {
    if (!kept.contains(id)) dropped.insert(resolve_id(id));
  }
  dropped.erase(api::Key());
  PrunePlan plan;
  std::set<api::Key> needed;
  for (const auto& [name, record] : records) {
    if (dropped.empty() || record.digest.empty()) continue;
    for (const ManifestObjectId& id : name == file ? kept : record.objects) {
      const api::Key key = resolve_id(id);
      protect(key, needed);
      if (name != file && dropped.contains(key)) plan.other_files.insert(name);
    }
  }
  if (dropped.empty()) return plan;
  const std::set<api::Key> leaving = leaving_objects(store, records, dropped, needed);
  for (const api::Key& key : dropped) {
    std::optional<api::Call> call = pruning_deletion(store, key);
    if (!call || needed.contains(key)) continue;
    const std::string data = reason_to_keep(store, key, leaving);
    if (data.empty()) {
      plan.deletions.push_back(std::move(*call));
      continue;
    }
    // It goes with its Namespace, which somebody asked to delete.
    const api::ObjectRef ns = store.get(api::kNamespace, {}, key.ns);
    if (ns && (ns->deleting() || leaving.contains({&api::kNamespace, {}, key.ns}))) continue;
    plan.kept.push_back(
        join({"kept ", key.kind->name, " \"", key.ns, key.ns.empty() ? "" : "/", key.name,
              "\", because ", data, "; delete it with kubectl if the data is no longer needed"}));
  }
  // A webhook without its Service could refuse the other deletions.
  std::partition(plan.deletions.begin(), plan.deletions.end(), [](const api::Call& call) {
    return call.key.kind->name.ends_with("WebhookConfiguration");
  });
  return plan;
}

}  // namespace coracle::cluster
