// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/memory/largest_kind.h"

#include <algorithm>
#include <set>
#include <vector>

#include "api/crd/custom_kinds.h"
#include "base/bytes.h"

namespace coracle::daemon {
namespace {

constexpr uint64_t kManyObjects = 300;   // A new cluster has fewer.
constexpr size_t kNamespacesMax = 4096;  // that are compared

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

struct FirstObject final : api::Visitor {
  bool visit(const api::ObjectRef& each) override {
    object = each;
    return false;
  }
  api::ObjectRef object;
};

// Empty if none has a tenth of the `total`. It skips from one namespace with such objects to the
// next.
std::string fullest_namespace(const store::Store& store, const api::Kind& kind, uint64_t total) {
  std::string text;
  std::string after;
  uint64_t most = total / 10;
  for (size_t seen = 0; seen < kNamespacesMax && total > most; ++seen) {
    FirstObject first;
    store.list_after(kind, after, first);
    if (!first.object) break;
    const std::string_view ns = first.object->ns();
    const uint64_t count = count_of(store, kind, ns);
    if (count > most) text = join({", ", std::to_string(count), " of them in the namespace ", ns});
    most = std::max(most, count);
    total -= std::min(total, count);
    after = join({api::storage_prefix(kind), ns, "/\xff"});
  }
  return text;
}

}  // namespace

ObjectCounts count_objects(const store::Store& store, const budget::Shares& shares) {
  ObjectCounts counts;
  const api::Kind* largest = &api::kPod;
  uint64_t most = 0;
  for (const api::Kind* kind : stored_kinds()) {
    const uint64_t count = kind == &api::kEvent ? 0 : count_of(store, *kind, {});
    counts.all += count;
    if (count > most) std::tie(largest, most) = std::tie(kind, count);
  }
  const store::Store::Figures figures = store.figures();
  if (figures.index_bytes > shares.bytes_of(budget::Component::kIndex) / 2) {
    largest = figures.most_indexed;
    most = count_of(store, *largest, {});
  } else if (counts.all < kManyObjects) {
    return counts;
  }
  counts.advice =
      join({"The likely cause is ", std::to_string(most), " ", api::group_resource(*largest),
            largest->namespaced ? fullest_namespace(store, *largest, most) : "",
            ". Delete those that are not needed"});
  return counts;
}

}  // namespace coracle::daemon
