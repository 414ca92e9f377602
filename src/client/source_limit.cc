// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/source_limit.h"

#include <algorithm>

#include "api/network/omitted_source.h"
#include "api/pod/image_policy.h"
#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::client {
namespace {

constexpr size_t kFreeBytes = 4096;  // A token or a certificate always fits.

size_t charged_bytes(const api::Object& object) {
  return object.text().size() - std::min(object.text().size(), kFreeBytes);
}

bool is_source(const api::Object& object) {
  if (api::is_image_policy(object)) return false;  // It must never be left out.
  return &object.kind() == &api::kSecret || &object.kind() == &api::kConfigMap;
}

}  // namespace

api::ObjectRef fit_source(const api::State& cache, api::ObjectRef object, size_t budget_bytes) {
  if (!is_source(*object) || charged_bytes(*object) == 0) return object;
  size_t of_all = charged_bytes(*object);
  size_t of_namespace = of_all;
  for (const api::Kind* kind : {&api::kSecret, &api::kConfigMap}) {
    api::for_each(cache, *kind, {}, [&](const api::ObjectRef& other) {
      const bool is_beside = other->ns() == object->ns();
      if (is_beside && kind == &object->kind() && other->name() == object->name()) return;
      of_all += charged_bytes(*other);
      if (is_beside) of_namespace += charged_bytes(*other);
    });
  }
  const size_t namespace_max = budget_bytes / 2;
  const size_t all_max = budget_bytes / 4 * 3;
  if (of_namespace <= namespace_max && of_all <= all_max) return object;
  json::Tree tree;
  const json::Node root = tree.make_object();
  const json::Node metadata = root.object("metadata");
  metadata.set("name", object->name());
  metadata.set("namespace", object->ns());
  metadata.set("uid", object->uid());
  root.set(api::kOmittedField,
           join({object->kind().name, " \"", object->name(),
                 "\" does not fit on this node: its limit for Secrets and ConfigMaps is ",
                 std::to_string(all_max >> 20), " MiB, and ", std::to_string(namespace_max >> 20),
                 " MiB for one namespace (see memory-budget)"}));
  return api::seal(object->kind(), root, object->version()).value();
}

bool frees_source_memory(const api::Change& change) {
  if (!change.before || !is_source(*change.before)) return false;
  const bool is_deleted = change.type == api::ChangeType::kDeleted;
  return (is_deleted ? 0 : charged_bytes(*change.after)) < charged_bytes(*change.before);
}

bool is_placeholder(const api::Object& object) {
  return is_source(object) && charged_bytes(object) == 0 &&
         !api::skim_value(object.text(), {api::kOmittedField}).empty();
}

}  // namespace coracle::client
