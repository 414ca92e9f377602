// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/memory/largest_kind.h"

#include <set>
#include <vector>

#include "api/crd/custom_kinds.h"
#include "base/bytes.h"

namespace coracle::daemon {
namespace {

constexpr size_t kNamespacesMax = 1000;  // that are compared

uint64_t count_of(const store::Store& store, const api::Kind& kind, std::string_view ns) {
  const Result<uint64_t> count =
      store.count(join({api::storage_prefix(kind), ns, ns.empty() ? "" : "/"}), {});
  return count ? *count : 0;
}

// The versions of a custom resource share their objects.
std::vector<const api::Kind*> stored_kinds() {
  std::vector<const api::Kind*> kinds(api::all_kinds().begin(), api::all_kinds().end());
  std::set<std::string> resources;
  for (const api::Kind* kind : api::custom_kinds()) {
    if (resources.insert(api::group_resource(*kind)).second) kinds.push_back(kind);
  }
  return kinds;
}

class FullestNamespace final : public api::Visitor {
 public:
  FullestNamespace(const store::Store& store, const api::Kind& kind) : store_(store), kind_(kind) {}
  bool visit(const api::ObjectRef& ns) override {
    if (const uint64_t count = count_of(store_, kind_, ns->name()); count > most_) {
      most_ = count;
      text = join({", ", std::to_string(count), " of them in the namespace ", ns->name()});
    }
    return ++seen_ < kNamespacesMax;
  }
  std::string text;

 private:
  const store::Store& store_;
  const api::Kind& kind_;
  uint64_t most_ = 0;
  size_t seen_ = 0;
};

}  // namespace

ObjectCounts count_objects(const store::Store& store) {
  ObjectCounts counts;
  const api::Kind* largest = &api::kPod;
  uint64_t most = 0;
  for (const api::Kind* kind : stored_kinds()) {
    const uint64_t count = kind == &api::kEvent ? 0 : count_of(store, *kind, {});
    counts.all += count;
    if (count > most) std::tie(largest, most) = std::tie(kind, count);
  }
  FullestNamespace fullest(store, *largest);
  if (largest->namespaced) store.list(api::kNamespace, {}, fullest);
  counts.largest = join({std::to_string(most), " ", api::group_resource(*largest), fullest.text});
  return counts;
}

}  // namespace coracle::daemon
