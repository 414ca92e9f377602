// SPDX-License-Identifier: GPL-2.0-or-later
// What rules of convergence are written with.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "tests/sim/convergence.h"
#include "tests/sim/fleet.h"

namespace coracle::sim {

using RestRule = std::string (*)(const AtRest&);  // empty: it holds

template <class Visit>
void each_parsed(const api::State& state, const api::Kind& kind, std::string_view ns, Visit visit) {
  api::for_each(state, kind, ns, [&](const api::ObjectRef& object) {
    json::Tree tree;
    visit(*object, object->parse(tree));
  });
}

// The first object of a kind with which something is wrong.
template <class Check>
std::string first_wrong(const AtRest& cluster, const api::Kind& kind, Check check) {
  std::string wrong;
  api::for_each(cluster.state, kind, {}, [&](const api::ObjectRef& object) {
    if (!wrong.empty()) return;
    json::Tree tree;
    const std::string found = check(*object, object->parse(tree));
    if (!found.empty()) wrong = join({object->key(), ": ", found});
  });
  return wrong;
}

std::string_view condition(json::Node object, std::string_view type);
bool is_owned_by(json::Node object, std::string_view uid);
// The counters of a status that is what the spec wants; 0 is left out.
std::string wrong_count(json::Node object, std::string_view counter, int64_t wanted);
// The pods of an owner that have not ended. That those without a node have reason to wait is a rule
// of its own.
struct Flock {
  int64_t pods = 0;
  int64_t waiting = 0;
};
Flock flock_of(const AtRest& cluster, const api::Object& owner);

std::span<const RestRule> node_rules();      // convergence_nodes.cc
std::span<const RestRule> workload_rules();  // convergence_workloads.cc
std::span<const RestRule> policy_rules();    // convergence_policies.cc

}  // namespace coracle::sim
