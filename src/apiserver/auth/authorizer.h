// SPDX-License-Identifier: GPL-2.0-or-later
// Who may do what: the components of this process by a table of grants, nodes by what their Pods
// justify, everybody by Roles and Bindings. Everything else is denied.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "apiserver/request.h"
#include "base/result.h"

namespace coracle::apiserver {

struct Attributes {
  std::string_view verb;
  std::string_view group;
  std::string_view resource;  // empty: `path` is asked for
  std::string_view subresource;
  std::string_view ns;
  std::string_view name;
  std::string_view path;
  std::string_view fields;       // the selector of a list or watch
  bool is_network_view = false;  // see watches_network_view()
};

struct Decision {
  bool allowed = false;
  std::string reason;
};

// Comma-separated sets; "*" is everything.
struct Rule {
  std::string_view verbs;
  std::string_view groups;     // "-" is the core group
  std::string_view resources;  // "pods,pods/status"
  std::string_view paths = {};
};
struct Grant {
  std::string_view subject;
  std::span<const Rule> rules;
  bool is_group = false;  // else `subject` is a user
};

class NodePods;
class Rbac;
struct PolicyRule;

class Authorizer {
 public:
  Authorizer(const api::State& state, NodePods& node_pods, Rbac& rbac)
      : state_(state),
        node_pods_(node_pods),
        rbac_(rbac) {}
  Decision decide(const User& user, const Attributes& attributes) const;
  bool allows_everything(const User& user) const;
  Result<> authorize(const Request& request) const;  // 403 in upstream's words
  // All that a user may do in a namespace, but for what a node's Pods justify.
  std::vector<PolicyRule> rules_for(const User& user, std::string_view ns) const;
  const Rbac& rbac() const { return rbac_; }
  NodePods& node_pods() const { return node_pods_; }

 private:
  const api::State& state_;
  NodePods& node_pods_;
  Rbac& rbac_;
};

Attributes attributes_of(const Request& request);
bool rule_allows(const Rule& rule, const Attributes& asked);
bool set_contains(std::string_view set, std::string_view word);

}  // namespace coracle::apiserver
