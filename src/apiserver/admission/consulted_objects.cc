// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/consulted_objects.h"

#include <algorithm>

#include "api/kinds/update/update_plan.h"
#include "apiserver/admission/admission.h"
#include "apiserver/request_memory.h"
#include "base/bytes.h"
#include "base/search.h"

namespace coracle::apiserver {
namespace {

struct Limit {
  const api::Kind* kind;
  uint64_t objects;
};
constexpr Limit kLimits[] = {
    {&api::kResourceQuota, 100}, {&api::kLimitRange, 100},   {&api::kServiceCIDR, 100},
    {&api::kPriorityClass, 500}, {&api::kStorageClass, 500}, {&api::kIngressClass, 500},
    {&api::kUpdatePlan, 500},    {&api::kAPIService, 2000}};  // Each custom version may have one.

}  // namespace

Result<> limit_consulted_objects(Parts& parts, Request& request) {
  const api::Kind& kind = *request.kind;
  const Limit* found = std::ranges::find(kLimits, &kind, &Limit::kind);
  if (found == std::end(kLimits) || request.http.path.empty()) return {};
  const std::string prefix =
      join({api::storage_prefix(kind), request.ns, kind.namespaced ? "/" : ""});
  const uint64_t limit = found->objects;
  // If they cannot be counted, a new one may be what repairs the damage.
  if (const Result<uint64_t> count = parts.store.count(prefix, {}); !count || *count < limit)
    return {};
  return forbidden(request, join({kind.namespaced ? "a namespace" : "a cluster",
                                  " may have at most ", std::to_string(limit), " ", kind.plural}));
}

Result<json::Node> ConsultedObject::parse(const Parts& parts,
                                          const Request& request,
                                          const api::Object& object) {
  const size_t bytes = estimated_tree_bytes(object.text());
  if (Result<> fits = check_free_memory(parts, request, bytes); !fits)
    return std::move(fits.error()).with(join({"read ", object.kind().name, " ", object.name()}));
  charge(parts, bytes);
  return object.parse(tree_);
}

void ConsultedObject::charge(const Parts& parts, size_t bytes) {
  memory_.open(parts.budget.memory, budget::reserved_owner("system:apiserver"));
  memory_.force(bytes);
}

Result<> for_each_consulted(const Parts& parts,
                            const Request& request,
                            const api::Kind& kind,
                            std::string_view mark,
                            Callback<json::Node> visit) {
  Result<> read;
  api::for_each(parts.store, kind, kind.namespaced ? request.ns : "",
                [&](const api::ObjectRef& object) {
                  ConsultedObject consulted;
                  if (!contains(object->text(), mark))
                    return consulted.charge(parts, object->bytes());
                  const Result<json::Node> tree = consulted.parse(parts, request, *object);
                  if (!tree) return void(read = tree.error());
                  visit(*tree);
                });
  return read;
}

}  // namespace coracle::apiserver
