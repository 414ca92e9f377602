// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/write_effect.h"

#include <utility>

#include "api/credential_records.h"

namespace coracle::store {
namespace {

constexpr size_t kSmallGrowthBytes = 4096;

// `helm uninstall` marks the record of a release before it deletes anything.
bool marks_helm_uninstall(const api::Object& object) {
  if (&object.kind() != &api::kSecret && &object.kind() != &api::kConfigMap) return false;
  json::Tree tree;
  const json::Node labels = object.parse(tree)["metadata"]["labels"];
  return labels["owner"].string() == "helm" && labels["status"].string().starts_with("uninstall");
}

}  // namespace

WriteEffect effect_of(const Mutation& mutation, const StateMachine& state) {
  if (mutation.operation == Operation::kDelete) return WriteEffect::kDeletion;
  // It holds the limit itself, on which the servers must agree.
  if (mutation.key ==
      api::storage_key(api::kConfigMap, api::kRecordNamespace, api::settings_record_name()))
    return WriteEffect::kSmallUpdate;
  if (mutation.expected == 0) return WriteEffect::kGrowth;
  const Result<std::optional<Stored>> stored = state.view().find(mutation.key);
  std::string text(mutation.text);
  if (!stored || !*stored || !state.vault().open(mutation.key, text)) return WriteEffect::kGrowth;
  const api::Object& before = *(*stored)->object;
  if (text.size() > before.text().size() + kSmallGrowthBytes) return WriteEffect::kGrowth;
  const Result<api::ObjectRef> after = api::make_object(before.kind(), std::move(text), 0);
  const bool deletes = after && ((*after)->deleting() || marks_helm_uninstall(**after));
  return deletes ? WriteEffect::kDeletion : WriteEffect::kSmallUpdate;
}

}  // namespace coracle::store
