// SPDX-License-Identifier: GPL-2.0-or-later
// ResourceQuota: counts what a namespace uses (upstream pkg/controller/resourcequota).
#include <algorithm>
#include <optional>

#include "api/quantity.h"
#include "api/quota.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/quota_sums.h"
#include "controllers/rows.h"

namespace coracle::controllers {

namespace {

Result<api::Plan> plan_quota(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kResourceQuota, key.ns, key.name);
  if (!object || object->deleting()) return plan;
  const Parsed quota = parse(object);
  const Parsed next = parse(object);
  const json::Node hard = quota.node["spec"]["hard"];
  QuotaSums once;
  std::optional<QuotaSums::Sum> sum;
  do {
    sum = (now.quotas != nullptr ? *now.quotas : once).sum_of(now.state, *object, now.wall);
  } while (!sum && now.quotas == nullptr);
  if (!sum) {
    look_again(plan, {});
    return plan;
  }
  if (sum->next_end) look_again(plan, std::max(*sum->next_end - now.wall, Duration{}));
  const api::QuotaUsage& usage = sum->usage;
  const json::Node status = next.node.object("status");
  status.set("hard", hard);
  status.object("used").clear();
  for (const json::Node limit : hard) {
    const auto used = usage.find(limit.key());
    status["used"].set(limit.key(),
                       api::quota_quantity(limit.key(), used == usage.end() ? 0 : used->second));
  }
  if (!json::equal(status, quota.node["status"]))
    plan.calls.push_back(update_call(next, api::Subresource::kStatus));
  return plan;
}

// A Pod that is resized or given a deadline counts otherwise than before, and one whose node says
// that it cannot be resized.
bool is_respecified(const News& change) {
  for (const api::ObjectRef& pod : {change.before, change.after}) {
    if (contains(pod->text(), R"("reason":"Infeasible")")) return true;
  }
  const auto generation = [](const api::ObjectRef& pod) {
    return api::skim_value(pod->text(), {"metadata", "generation"});
  };
  return generation(change.before) != generation(change.after);
}

// Pods count until they end; what their status says besides is no matter.
void wake_quotas(const News& change, const api::State& state, Keys& keys) {
  const api::Object& object = *change.after;
  if (object.ns().empty()) return;
  if (change.type == api::ChangeType::kModified) {
    if (&object.kind() == &api::kResourceQuota) return wake_itself(change, state, keys);
    if (!api::quota_reads_content(object.kind())) return;
    if (&object.kind() == &api::kPod && change.has_ended() == change.had_ended() &&
        !is_respecified(change))
      return;
  }
  api::for_each(state, api::kResourceQuota, object.ns(), [&](const api::ObjectRef& quota) {
    json::Tree tree;
    const auto hard = tree.parse(api::skim_value(quota->text(), {"spec", "hard"}));
    if (quota->uid() != object.uid() && !(hard && api::quota_counts(*hard, object.kind()))) return;
    keys.insert({&api::kResourceQuota, std::string(quota->ns()), std::string(quota->name())});
  });
}

void first_keys(const api::State& state, Keys& keys) {
  keys.insert_group(state, api::related(api::Relation::kAnyQuota));
}

constexpr Watch kWatches[] = {{nullptr, wake_quotas}};

}  // namespace

const Controller kResourceQuotaController{"resourcequota-controller", kWatches, plan_quota,
                                          first_keys};

}  // namespace coracle::controllers
