// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of an API server over a store in memory, for calling single admission rules.
#pragma once

#include "apiserver/admission/admission.h"
#include "apiserver/admission/admission_policies.h"
#include "apiserver/admission/memory_shortage.h"
#include "apiserver/admission/quotas.h"
#include "apiserver/admission/resident_objects.h"
#include "apiserver/admission/webhooks.h"
#include "apiserver/auth/authenticator.h"
#include "apiserver/auth/node_pods.h"
#include "apiserver/auth/rbac.h"
#include "apiserver/extension/aggregation.h"
#include "apiserver/extension/custom_resources.h"
#include "apiserver/extension/outbound.h"
#include "apiserver/meter.h"
#include "apiserver/pages.h"
#include "apiserver/pipeline.h"
#include "apiserver/resources/node_ranges.h"
#include "apiserver/resources/service_addresses.h"
#include "apiserver/rest/watch.h"
#include "apiserver/server.h"
#include "json/merge.h"
#include "port/sim/world.h"
#include "streams/detached_sessions.h"
#include "tests/unit/apiserver/yaml_members.h"

namespace coracle::apiserver {

class AdmissionFixture : public testing::Test {
 protected:
  using Admit = Result<> (*)(Parts&, Request&);

  AdmissionFixture() {
    state.put(api::kNamespace, "ns");
    rbac.start();
    quotas.start();
    policies.start();
  }
  // Each begins a request about the object `name`, in the namespace "ns".
  void creating(const api::Kind& kind, std::string_view members = {}) {
    request = std::make_unique<Request>();
    request->http.path = "/";
    request->target = Target::kObjects;
    request->verb = Verb::kCreate;
    request->kind = &kind;
    request->group = kind.group;
    request->resource = kind.plural;
    request->ns = kind.namespaced ? "ns" : "";
    request->name = name;
    request->user = user;
    request->object = store::parse_members(request->object_tree, members);
  }
  void updating(const api::Kind& kind,
                std::string_view stored,
                std::string_view patch,
                api::Subresource subresource = api::Subresource::kNone) {
    creating(kind);
    request->verb = Verb::kUpdate;
    request->subresource = subresource;
    request->stored = state.put(kind, join({request->ns, "/", name}), stored);
    request->old = request->stored->parse(request->old_tree);
    request->object = request->object_tree.make_root(request->old);
    json::Tree tree;
    json::merge_patch(request->object, store::parse_members(tree, patch));
  }
  void deleting(const api::Kind& kind, std::string_view stored = {}) {
    updating(kind, stored, "");
    request->verb = Verb::kDelete;
    request->object = {};
  }
  // `refusal` is a part of the expected message, or empty if the request must be admitted.
  static void expect(const Result<>& result, std::string_view refusal = {}) {
    const std::string message = result ? "admitted" : result.error().message;
    EXPECT_TRUE(refusal.empty() ? result.has_value() : message.find(refusal) != std::string::npos)
        << message << "; expected: " << refusal;
  }
  void expect(Admit rule, std::string_view refusal = {}) {
    SCOPED_TRACE(json::write(request->object));
    expect(rule(parts, *request), refusal);
  }
  // The rule admits the object, and changes it exactly as this merge patch does.
  void expect_change(Admit rule, std::string_view patch) {
    json::Tree trees[2];
    const json::Node expected = trees[0].make_root(request->object);
    json::merge_patch(expected, store::parse_members(trees[1], patch));
    expect(rule);
    EXPECT_TRUE(json::equal(request->object, expected))
        << json::write(request->object) << " is not " << json::write(expected);
  }
  // Replaces the user's rights in "ns", or with `everywhere` in the cluster.
  void grant(std::string_view rules, bool everywhere = false) {
    state.put(api::kClusterRole, "granted", join({"rules: [", rules, "]"}));
    state.put(everywhere ? api::kClusterRoleBinding : api::kRoleBinding,
              everywhere ? "granted" : "ns/granted",
              join({"roleRef: {kind: ClusterRole, name: granted}, subjects: [{kind: User, name: '",
                    user.name, "'}]"}));
  }

  std::string name = "x";
  User user{"ann", {}, {}, {}};
  std::unique_ptr<Request> request;

  port_sim::World world{1};
  port::Clock& clock = world.machine().clock();
  port::Random& random = world.machine().random();
  budget::Budget& budget = world.machine().budget();
  store::MemoryStore state;
  ServerOptions options;
  Tokens tokens{clock, random, state, ""};
  Authenticator authenticator{tokens, state, clock};
  NodePods node_pods{state, budget.memory};
  Rbac rbac{state};
  Authorizer authorizer{state, node_pods, rbac};
  ServiceAddresses addresses{state, random, *parse_networks(options.service_cidr),
                             *parse_networks(options.pod_cidr)};
  Outbound outbound{clock, random, budget, options.ca_pem};
  Watches watches{clock, random, state, budget};
  Quotas quotas{state, clock};
  AdmissionPolicies policies{state};
  Pages pages{options, state};
  Webhooks webhooks{state};
  Aggregation aggregation{state};
  Meter meter;
  streams::DetachedSessions detached;
  ResidentObjects resident{state};
  CustomResources custom_resources{state, pages, clock};
  NodeRanges node_ranges{state};
  MemoryShortage shortage{state};
  Parts parts{clock,    random,           budget,     state,     nullptr,     options,
              tokens,   authenticator,    authorizer, addresses, watches,     pages,
              pipeline, quotas,           policies,   outbound,  webhooks,    aggregation,
              meter,    custom_resources, detached,   resident,  node_ranges, shortage};
  Pipeline pipeline{parts};
};

}  // namespace coracle::apiserver
