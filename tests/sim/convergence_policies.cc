// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/pod_phase.h"
#include "base/search.h"
#include "tests/sim/convergence_rules.h"

namespace coracle::sim {
namespace {

std::string quotas_count_what_is_there(const AtRest& cluster) {
  return first_wrong(cluster, api::kResourceQuota, [&](const api::Object& quota, json::Node node) {
    for (const api::Kind* kind : {&api::kPod, &api::kConfigMap, &api::kService}) {
      int64_t count = 0;
      each_parsed(cluster.state, *kind, quota.ns(), [&](const api::Object&, json::Node each) {
        count += api::has_ended(each) ? 0 : 1;
      });
      const std::string_view used = node["status"]["used"][kind->plural].string();
      if (used != std::to_string(count))
        return join({"counts ", used, " of ", std::to_string(count), " ", kind->plural});
    }
    return std::string();
  });
}

std::string roles_gather_their_parts(const AtRest& cluster) {
  for (const char* name : {"view", "edit", "admin"}) {
    const api::ObjectRef role = cluster.state.get(api::kClusterRole, {}, name);
    if (!role) return join({"no ClusterRole ", name});
    for (const char* number : {"0", "1", "2"}) {
      const bool there = bool{cluster.state.get(api::kClusterRole, {}, join({"part", number}))};
      if (contains(role->text(), join({"things", number})) != there)
        return join({role->key(), there ? ": lacks" : ": keeps", " the rule of part", number});
    }
  }
  return {};
}

std::string tokens_have_their_accounts(const AtRest& cluster) {
  return first_wrong(cluster, api::kSecret, [&](const api::Object& secret, json::Node node) {
    const json::Node notes = node["metadata"]["annotations"];
    const api::ObjectRef account = cluster.state.get(
        api::kServiceAccount, secret.ns(), notes["kubernetes.io/service-account.name"].string());
    if (!account) return "its account is gone";
    if (!node["data"]["token"]) return "no token";
    const bool same = notes["kubernetes.io/service-account.uid"].string() == account->uid();
    return same ? "" : "of an earlier account";
  });
}

std::string what_is_approved_is_signed(const AtRest& cluster) {
  return first_wrong(cluster, api::kCertificateSigningRequest,
                     [](const api::Object&, json::Node request) {
                       const bool approved = condition(request, "Approved") == "True";
                       if (approved == bool{request["status"]["certificate"]}) return "";
                       return approved ? "not signed" : "signed without approval";
                     });
}

constexpr RestRule kRules[] = {
    quotas_count_what_is_there,
    roles_gather_their_parts,
    tokens_have_their_accounts,
    what_is_approved_is_signed,
};

}  // namespace

std::span<const RestRule> policy_rules() {
  return kRules;
}

}  // namespace coracle::sim
