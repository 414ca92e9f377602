// SPDX-License-Identifier: GPL-2.0-or-later
// Takes away tokens that admit nobody any more: bootstrap tokens that have expired (upstream
// pkg/controller/bootstrap/tokencleaner.go) and those of ServiceAccounts that are gone (upstream
// pkg/controller/serviceaccount/tokens_controller.go).
#include <algorithm>
#include <optional>

#include "api/secret_types.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/rows.h"

namespace coracle::controllers {

namespace {

constexpr std::string_view kAccountName = "kubernetes.io/service-account.name";
constexpr std::string_view kAccountUid = "kubernetes.io/service-account.uid";
// Clocks are set: what is due in years is looked at again before.
constexpr Duration kAgainMax = minutes(60);
constexpr Duration kAgainIssued = minutes(1);
// A token that ran out while somebody watched goes at once. One that is found to be long over is
// kept for a day, or for its whole life: it admits nobody, and the clock may be years ahead.
constexpr Duration kDoubt = minutes(60 * 24);
constexpr std::string_view kIssued = "coracle-issued";

// Unset: absent, or not readable: then nobody is admitted and a person should see why.
std::optional<Wall> time_in(json::Node secret, std::string_view key) {
  const auto text = from_base64(secret["data"][key].string());
  return text ? parse_rfc3339(*text) : std::nullopt;
}

// Returns whether the token is to be deleted.
bool plan_expiry(const Now& now, const Parsed& secret, api::Plan& plan) {
  const std::optional<Wall> expires = time_in(secret.node, "expiration");
  if (!expires) return false;
  const std::optional<Wall> issued = time_in(secret.node, kIssued);
  const Duration life = issued ? *expires - *issued : Duration{};
  // Created while the cluster time was ahead: it would last for as much longer.
  if (issued && *issued - now.cluster_time > kDoubt) {
    const json::Node data = secret.node["data"];
    data.set(kIssued, base64(rfc3339(now.cluster_time)));
    data.set("expiration", base64(rfc3339(now.cluster_time + life)));
    plan.calls.push_back(update_call(secret));
    return false;
  }
  const Duration left = *expires - now.cluster_time;
  if (left.ns > 0) {
    plan.again_after = std::min(left, issued ? kAgainIssued : kAgainMax);
    return false;
  }
  if (left > kAgainMax * -2) return true;
  const json::Node created = secret.node["metadata"]["creationTimestamp"];
  if (now.ages.since_start() >= std::max(kDoubt, life) &&
      (!issued || now.ages.since(*secret.ref, created) >= life))
    return true;
  plan.again_after = kAgainMax;
  return false;
}

bool is_orphan(const Now& now, const Parsed& secret) {
  const json::Node notes = secret.node["metadata"]["annotations"];
  const std::string_view name = notes[kAccountName].string();
  const api::ObjectRef account = now.state.get(api::kServiceAccount, secret.ref->ns(), name);
  if (!account) return now.state.lacks(api::kServiceAccount, secret.ref->ns(), name);
  const std::string_view uid = notes[kAccountUid].string();
  return !uid.empty() && uid != account->uid();
}

Result<api::Plan> plan_tokens(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kSecret, key.ns, key.name);
  if (!object || object->deleting()) return plan;
  const Parsed secret = parse(object);
  const std::string_view type = secret.node["type"].string();
  bool gone = type == api::kAccountTokenType && is_orphan(now, secret);
  if (type == api::kBootstrapTokenType && key.ns == "kube-system")
    gone = plan_expiry(now, secret, plan);
  // The API server fills in the token whenever such a Secret is written. It could not if the
  // account was made at the same moment.
  if (type == api::kAccountTokenType && !gone && !secret.node["data"]["token"] &&
      !secret.node["immutable"].boolean())
    plan.calls.push_back(update_call(secret));
  if (!gone) return plan;
  plan.calls.push_back(delete_call(*object));
  plan.calls.back().expected_version = object->version();
  return plan;
}

void wake_token(const News& change, const api::State& state, Keys& keys) {
  const std::string_view text = change.after->text();
  if (contains(text, api::kBootstrapTokenType) || contains(text, api::kAccountTokenType))
    wake_itself(change, state, keys);
}

void wake_tokens_of(const News& change, const api::State& state, Keys& keys) {
  if (change.type == api::ChangeType::kDeleted)
    keys.insert_group(state, api::related(api::Relation::kAccountToken, {change.after->ns()}));
}

constexpr Watch kWatches[] = {{&api::kSecret, wake_token}, {&api::kServiceAccount, wake_tokens_of}};

}  // namespace

const Controller kTokenCleaner{"token-cleaner", kWatches, plan_tokens, nullptr};

}  // namespace coracle::controllers
