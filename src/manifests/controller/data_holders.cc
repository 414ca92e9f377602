// SPDX-License-Identifier: GPL-2.0-or-later
#include "manifests/controller/data_holders.h"

#include <algorithm>
#include <vector>

#include "api/crd/custom_kinds.h"
#include "api/relations.h"
#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::cluster {

namespace {

constexpr size_t kDependentsMax =
    10'000;  // that are followed; more count as data, and as protected

bool is_storage(const api::Kind& kind) {
  return &kind == &api::kPersistentVolumeClaim || &kind == &api::kPersistentVolume;
}

// Counts rows, because a list leaves out the damaged ones.
bool has_staying_objects(const store::Store& store,
                         const api::Kind& kind,
                         const std::string& ns,
                         const std::set<api::Key>& leaving) {
  const Result<uint64_t> rows =
      store.count(join({api::storage_prefix(kind), ns, ns.empty() ? "" : "/"}), {});
  const auto going = std::ranges::count_if(leaving, [&](const api::Key& key) {
    return &api::stored_kind(*key.kind) == &api::stored_kind(kind) && (ns.empty() || key.ns == ns);
  });
  return !rows || *rows > static_cast<uint64_t>(going);
}

bool has_custom_objects(const store::Store& store,
                        const std::string& definition,
                        const std::set<api::Key>& leaving) {
  for (const api::CustomKind* kind : api::custom_kinds()) {
    if (api::group_resource(*kind) != definition) continue;
    std::set<api::Key> own;
    for (const api::Key& key : leaving) {
      if (api::group_resource(*key.kind) == definition) own.insert({kind, key.ns, key.name});
    }
    return has_staying_objects(store, *kind, {}, own);
  }
  return false;
}

// The name of a custom kind that has objects in the namespace; empty if there is none.
std::string_view custom_kind_in(const store::Store& store,
                                const std::string& ns,
                                const std::set<api::Key>& leaving) {
  for (const api::CustomKind* kind : api::custom_kinds()) {
    if (kind->namespaced && has_staying_objects(store, *kind, ns, leaving)) return kind->name;
  }
  return {};
}

// Looks for an object that refuses pruning, among those that a deletion takes with it.
class ProtectedSearch final : public api::Visitor {
 public:
  // A clause that says why the deletion must not happen; empty if the whole search found nothing.
  std::string find(const store::Store& store, const api::Key& key) {
    const uint64_t damaged_before = store.figures().damaged_rows;
    if (key.kind == &api::kNamespace) {
      for (const api::Kind* kind : api::all_kinds()) {
        if (kind->namespaced) store.list(*kind, key.name, *this);
      }
    }
    for (const api::CustomKind* kind : api::custom_kinds()) {
      if (key.kind == &api::kCustomResourceDefinition && api::group_resource(*kind) == key.name)
        store.list(*kind, {}, *this);
    }
    if (const api::ObjectRef owner = store.get(*key.kind, key.ns, key.name))
      owners_.emplace_back(owner->uid());
    for (std::set<std::string> seen; !owners_.empty() && seen.size() <= kDependentsMax;) {
      const std::string uid = std::move(owners_.back());
      owners_.pop_back();
      if (found_.empty() && seen.insert(uid).second)
        api::list_related(store, api::related(api::Relation::kOwner, {uid}), *this);
    }
    if (!found_.empty())
      return join(
          {"it would take ", found_, " with it, which has ", kPruneAnnotation, ": \"false\""});
    if (!owners_.empty()) return "it would take too many objects with it to check them all";
    if (store.figures().damaged_rows != damaged_before)
      return "it would take an unreadable object with it";
    return {};
  }

 private:
  bool visit(const api::ObjectRef& object) override {
    owners_.emplace_back(object->uid());
    if (found_.empty() &&
        api::skim(object->text(), {"metadata", "annotations", kPruneAnnotation}) == "false")
      found_ = join({object->kind().name, " \"", object->name(), "\""});
    return found_.empty();
  }

  std::vector<std::string> owners_;
  std::string found_;
};

// The claims of a Pod are its ephemeral volumes, which are meant to end with it.
class DependentSearch final : public api::Visitor {
 public:
  bool finds_data(const store::Store& store, const api::Object& owner) {
    if (&owner.kind() != &api::kPod) owners_.emplace_back(owner.uid());
    while (!owners_.empty() && !has_found_) {
      const std::string uid = std::move(owners_.back());
      owners_.pop_back();
      if (seen_.insert(uid).second)
        api::list_related(store, api::related(api::Relation::kOwner, {uid}), *this);
    }
    return has_found_;
  }

 private:
  bool visit(const api::ObjectRef& dependent) override {
    const api::Kind& kind = dependent->kind();
    if (&kind == &api::kPod) return true;
    owners_.emplace_back(dependent->uid());
    has_found_ = is_storage(kind) || &kind == &api::kNamespace ||
                 &kind == &api::kCustomResourceDefinition ||
                 owners_.size() + seen_.size() > kDependentsMax;
    return !has_found_;
  }

  std::vector<std::string> owners_;
  std::set<std::string> seen_;
  bool has_found_ = false;
};

}  // namespace

std::string data_held_by(const store::Store& store,
                         const api::Key& key,
                         const std::set<api::Key>& leaving) {
  if (is_storage(*key.kind)) return "it holds data";
  if (key.kind == &api::kNamespace &&
      has_staying_objects(store, api::kPersistentVolumeClaim, key.name, leaving))
    return "it contains a claim";
  if (key.kind == &api::kNamespace) {
    if (const std::string_view kind = custom_kind_in(store, key.name, leaving); !kind.empty())
      return join({"it contains an object of the kind ", kind});
  }
  if (key.kind == &api::kCustomResourceDefinition && has_custom_objects(store, key.name, leaving))
    return "objects of that kind exist";
  const uint64_t damaged_before = store.figures().damaged_rows;
  const api::ObjectRef object = store.get(*key.kind, key.ns, key.name);
  if (object && DependentSearch().finds_data(store, *object))
    return "it owns a claim, a volume, a Namespace or a CustomResourceDefinition";
  if (store.figures().damaged_rows != damaged_before) return "an object that it owns is unreadable";
  return {};
}

std::string protected_object_of(const store::Store& store, const api::Key& key) {
  return ProtectedSearch().find(store, key);
}

}  // namespace coracle::cluster
