// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/consulted_objects.h"

#include <algorithm>

#include "api/kinds/update/update_plan.h"
#include "apiserver/admission/admission.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr uint64_t kFewMax = 100;
constexpr uint64_t kClassesMax = 500;
constexpr const api::Kind* kConsultedKinds[] = {
    &api::kResourceQuota, &api::kLimitRange,  &api::kPriorityClass, &api::kStorageClass,
    &api::kIngressClass,  &api::kServiceCIDR, &api::kUpdatePlan};

}  // namespace

Result<> limit_consulted_objects(Parts& parts, Request& request) {
  const api::Kind& kind = *request.kind;
  if (std::ranges::count(kConsultedKinds, &kind) == 0 || request.http.path.empty()) return {};
  const std::string prefix =
      join({api::storage_prefix(kind), request.ns, kind.namespaced ? "/" : ""});
  const uint64_t limit = kind.namespaced || &kind == &api::kServiceCIDR ? kFewMax : kClassesMax;
  // If they cannot be counted, a new one may be what repairs the damage.
  if (const Result<uint64_t> count = parts.store.count(prefix, {}); !count || *count < limit)
    return {};
  return forbidden(request, join({kind.namespaced ? "a namespace" : "a cluster",
                                  " may have at most ", std::to_string(limit), " ", kind.plural}));
}

}  // namespace coracle::apiserver
