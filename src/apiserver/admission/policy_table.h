// SPDX-License-Identifier: GPL-2.0-or-later
// The validating or the mutating admission policies that are in force, parsed and with their
// bindings. A change costs only as much as the bindings that it concerns.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "api/client.h"
#include "apiserver/admission/admission_variables.h"

namespace coracle::apiserver {

// What all bindings of a policy share.
struct ParsedPolicy {
  explicit ParsedPolicy(api::ObjectRef policy);
  const api::ObjectRef object;
  json::Tree tree;
  const json::Node spec;
  Expressions expressions;
};

struct BoundPolicy {
  BoundPolicy(std::shared_ptr<ParsedPolicy> policy, api::ObjectRef its_binding);
  const std::shared_ptr<ParsedPolicy> parsed;
  const api::ObjectRef binding;
  json::Tree tree;
  const json::Node bound;  // the binding's spec
};

class PolicyTable {
 public:
  using InForce = std::map<std::string, BoundPolicy, std::less<>>;  // by the binding's name

  PolicyTable(const api::State& state, const api::Kind& policies, const api::Kind& bindings)
      : state_(state),
        policy_kind_(policies),
        binding_kind_(bindings) {}

  void read_all();
  void see(const api::Change& change);
  // An error names a policy or binding that is damaged or quarantined.
  Result<> check_usable();
  const InForce& in_force() const { return in_force_; }

 private:
  struct Named {
    std::weak_ptr<ParsedPolicy> parsed;
    std::set<std::string> bindings;
  };
  void add(const api::ObjectRef& binding);
  void remove(const api::Object& binding);
  void read_policy_again(std::string_view name);
  Result<> bind(const api::ObjectRef& binding, std::string_view policy_name, Named& named);

  const api::State& state_;
  const api::Kind& policy_kind_;
  const api::Kind& binding_kind_;
  InForce in_force_;
  std::map<std::string, Named, std::less<>> named_;  // by the policy's name, even if it is absent
  Result<> usable_;
};

}  // namespace coracle::apiserver
