// SPDX-License-Identifier: GPL-2.0-or-later
// ResourceQuota: counts what a namespace uses (upstream pkg/controller/resourcequota).
#include <algorithm>
#include <memory>
#include <optional>

#include "api/quantity.h"
#include "api/quota.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/read_ahead.h"
#include "controllers/rows.h"

namespace coracle::controllers {

namespace {

// What Pods use of a quota. If its scopes change while they are read, that wakes its key again.
class PodQuotaUsage final : public PodAccumulator {
 public:
  PodQuotaUsage(const api::ObjectRef& quota, Wall now) : quota_(parse(quota)), now_(now) {}

  // A Pod that should long be gone counts as ended.
  void add(const api::Object& object) override {
    json::Tree tree;
    const json::Node pod = object.parse(tree);
    if (const std::optional<Wall> end = api::quota_lets_go(pod)) {
      if (*end <= now_)
        pod.object("status").set("phase", "Failed");
      else if (!next_end_ || *end < *next_end_)
        next_end_ = end;
    }
    if (api::quota_covers(quota_.node, api::kPod, pod))
      api::add_quota_usage(api::kPod, pod, usage_);
  }

  void report(Wall now, api::QuotaUsage& usage, api::Plan& plan) const {
    for (const auto& [name, amount] : usage_)
      usage[name] = api::capped_sum(usage[name], amount);
    if (next_end_) look_again(plan, std::max(*next_end_ - now, Duration{}));
  }

 private:
  Parsed quota_;
  Wall now_;
  api::QuotaUsage usage_;
  std::optional<Wall> next_end_;
};

void read_quota_pods(const Now& now, const api::Key& key, ReadAhead& pods) {
  const api::ObjectRef quota = now.state.get(api::kResourceQuota, key.ns, key.name);
  if (!quota || quota->deleting()) return;
  json::Tree tree;
  if (!api::quota_counts(quota->parse(tree)["spec"]["hard"], api::kPod)) return;
  pods.accumulate(quota->uid(), key.ns, now.census.names_with(key.ns, {}),
                  std::make_unique<PodQuotaUsage>(quota, now.wall));
}

void count_pods(const Now& now,
                const api::ObjectRef& quota,
                api::QuotaUsage& usage,
                api::Plan& plan) {
  std::unique_ptr<PodAccumulator> pods;
  if (now.read_ahead != nullptr) pods = now.read_ahead->take_accumulator(quota->uid());
  if (!pods) {
    pods = std::make_unique<PodQuotaUsage>(quota, now.wall);
    api::for_each(now.state, api::kPod, quota->ns(),
                  [&](const api::ObjectRef& pod) { pods->add(*pod); });
  }
  static_cast<const PodQuotaUsage&>(*pods).report(now.wall, usage, plan);
}

Result<api::Plan> plan_quota(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kResourceQuota, key.ns, key.name);
  if (!object || object->deleting()) return plan;
  const Parsed quota = parse(object);
  const Parsed next = parse(object);
  const json::Node hard = quota.node["spec"]["hard"];
  api::QuotaUsage usage;
  for (const api::Kind* kind : api::all_kinds()) {
    if (!kind->namespaced || !api::quota_counts(hard, *kind)) continue;
    if (kind == &api::kPod) {
      count_pods(now, object, usage, plan);
      continue;
    }
    if (Census::counts(*kind)) {
      if (!api::quota_covers(quota.node, *kind, {})) continue;
      api::QuotaUsage one;
      api::add_quota_usage(*kind, {}, one);
      for (const auto& [name, amount] : one)
        usage[name] += amount * now.census.count(*kind, key.ns);
      continue;
    }
    api::for_each(now.state, *kind, key.ns, [&](const api::ObjectRef& each) {
      json::Tree tree;
      const json::Node node = api::quota_reads_content(*kind) ? each->parse(tree) : json::Node();
      if (api::quota_covers(quota.node, *kind, node)) api::add_quota_usage(*kind, node, usage);
    });
  }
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
  api::for_each(state, api::kResourceQuota, {}, [&](const api::ObjectRef& quota) {
    keys.insert({&api::kResourceQuota, std::string(quota->ns()), std::string(quota->name())});
  });
}

constexpr Watch kWatches[] = {{nullptr, wake_quotas}};

}  // namespace

const Controller kResourceQuotaController{"resourcequota-controller", kWatches, plan_quota,
                                          first_keys, read_quota_pods};

}  // namespace coracle::controllers
