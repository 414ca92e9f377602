// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/memory/largest_kind.h"

#include "base/bytes.h"

namespace coracle::daemon {
namespace {

constexpr size_t kNamespacesMax = 1000;  // that are compared

uint64_t count_of(const store::Store& store, const api::Kind& kind, std::string_view ns) {
  const Result<uint64_t> count =
      store.count(join({api::storage_prefix(kind), ns, ns.empty() ? "" : "/"}), {});
  return count ? *count : 0;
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
  for (const api::Kind* kind : api::all_kinds()) {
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
