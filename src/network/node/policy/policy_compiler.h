// SPDX-License-Identifier: GPL-2.0-or-later
// Turns NetworkPolicies into the rules of one node. Pure. Only policies that select a Pod of the
// node become chains, and Pods that the same policies select share a chain.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/client.h"
#include "network/node/policy/network_policy.h"
#include "network/node/policy/remote_pods.h"
#include "port/policy_filter.h"

namespace coracle::proxy {

using NamespacedName = std::pair<std::string, std::string>;

// The node serves the cluster DNS itself. For policies it is a Pod in kube-system with the label
// k8s-app=kube-dns, as which they expect it.
struct ClusterDns {
  Ip service;          // the address that Pods ask
  port::Backend real;  // where the Service rules lead that
};

struct PolicyInput {
  const std::map<NamespacedName, NetworkPolicy>& policies;
  const std::vector<PolicyPod>& local_pods;
  const RemotePods& remote_pods;
  const std::map<std::string, std::string>& namespaces;  // labels as JSON
  ClusterDns dns;
  const api::State* state = nullptr;  // where the policies are, for api::ObjectWork
};

// The budget of a node in one address family, counted in kernel rules. Sets, long names and the
// matching of selectors are paid from it too.
inline constexpr size_t kPolicyRulesPerNode = 16'384;

struct CompiledPolicies {
  port::PolicyRuleset ruleset;
  // These exceed their share of the budget. They isolate their Pods and allow nothing.
  std::vector<NamespacedName> refused;
};

CompiledPolicies compile_policies(const PolicyInput& input, bool is_ip6);

}  // namespace coracle::proxy
