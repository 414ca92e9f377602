// SPDX-License-Identifier: GPL-2.0-or-later
// A CustomResourceDefinition that is being deleted takes its objects with it, then lets go of its
// finalizer (apiextensions-apiserver pkg/controller/finalizer). Its group is registered as long as
// definitions serve it.
#include "api/conditions.h"
#include "api/crd/custom_kinds.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "controllers/api_registration.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/rows.h"

namespace coracle::controllers {

namespace {

constexpr std::string_view kFinalizer = "customresourcecleanup.apiextensions.k8s.io";
constexpr size_t kDeletionsMax = 100;  // of one plan

void tell_of_cleanup(const Now& now, const Parsed& definition, api::Plan& plan) {
  const json::Node status = definition.node.object("status");
  if (api::is_condition_true(status, "Terminating")) return;
  api::set_condition(status,
                     {"Terminating", "True", "InstanceDeletionInProgress",
                      "CustomResource deletion is in progress"},
                     now.wall);
  plan.calls.push_back(update_call(definition, api::Subresource::kStatus));
}

// Stops reading when the plan has as many deletions as it may.
struct Deleter final : api::Visitor {
  explicit Deleter(api::Plan& plan_in) : plan(plan_in) {}
  bool is_full() const {
    return plan.calls.size() >= kDeletionsMax || bytes >= limits::kSliceBytes;
  }
  bool visit(const api::ObjectRef& instance) override {
    found = true;
    if (instance->deleting()) return true;
    plan.calls.push_back(delete_call(*instance));
    bytes += instance->text().size();
    return !is_full();
  }
  void on_unreadable(std::string_view) override {
    found = true;
    plan.again_after = kRetryUnreadable;
  }
  api::Plan& plan;
  size_t bytes = 0;
  bool found = false;
};

Result<api::Plan> plan(const Now& now, const api::Key& key) {
  api::Plan plan;
  register_group(now, std::string_view(key.name).substr(key.name.find('.') + 1), plan);
  const api::ObjectRef object = now.state.get(api::kCustomResourceDefinition, {}, key.name);
  if (!object || !object->deleting()) return plan;
  const Parsed definition = parse(object);
  const json::Node spec = definition.node["spec"];
  const api::CustomKind* kind =
      api::find_custom_kind(spec["group"].string(), spec["names"]["plural"].string(), {});
  Deleter deleter(plan);
  if (kind != nullptr) now.state.list(*kind, {}, deleter);
  if (deleter.found) {
    if (deleter.is_full()) plan.again_after = milliseconds(1);
    tell_of_cleanup(now, definition, plan);
    return plan;
  }
  if (!has_finalizer(definition.node, kFinalizer)) return plan;
  remove_finalizer(definition.node, kFinalizer);
  plan.calls.push_back(update_call(definition));
  return plan;
}

void wake_definition(const News& change, const api::State& state, Keys& keys) {
  const api::Kind& kind = change.after->kind();
  if (change.type != api::ChangeType::kDeleted || api::custom(kind) == nullptr) return;
  std::string name = join({kind.plural, ".", kind.group});
  const api::ObjectRef definition = state.get(api::kCustomResourceDefinition, {}, name);
  if (definition && definition->deleting())
    keys.insert({&api::kCustomResourceDefinition, {}, std::move(name)});
}

constexpr Watch kWatches[] = {{&api::kCustomResourceDefinition, wake_itself},
                              {nullptr, wake_definition}};

}  // namespace

const Controller kCustomResourceCleanupController{"customresourcecleanup-controller", kWatches,
                                                  plan, nullptr};

}  // namespace coracle::controllers
