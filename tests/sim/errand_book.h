// SPDX-License-Identifier: GPL-2.0-or-later
// How errands are written down: shared by the files that hold them.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "tests/sim/errand.h"

namespace coracle::sim {

inline constexpr std::string_view kCore = "/api/v1";
inline constexpr std::string_view kApps = "/apis/apps/v1";
inline constexpr std::string_view kBatch = "/apis/batch/v1";

struct Errand {
  port_sim::Dice& dice;
  const History& history;
  std::string ns;
  std::string path(std::string_view group, std::string_view plural, std::string_view name = {}) {
    return join({group, "/namespaces/", ns, "/", plural, name.empty() ? "" : "/", name});
  }
  std::string number(uint64_t below) { return std::to_string(dice.below(below)); }
  std::string_view one_of(std::initializer_list<std::string_view> words) {
    return words.begin()[dice.below(words.size())];
  }
};

struct ErrandRow {
  uint64_t weight;
  http::Request (*make)(Errand& errand);
};

// The name of one that is there, or (now and then, or if there is none) one that may not be.
std::string some(Errand& errand, const api::Kind& kind, std::string_view otherwise);
std::string metadata(std::string_view name);
std::string containers(Errand& errand);

// errand_workloads.cc: StatefulSets, DaemonSets, Jobs, claims, budgets.
std::span<const ErrandRow> workload_errands();
// errand_nodes.cc: cordons, taints, evictions, and pods that do not fit everywhere.
std::span<const ErrandRow> node_errands();
// errand_policies.cc: quotas, roles, tokens, certificates.
std::span<const ErrandRow> policy_errands();
// errand_mischief.cc: what people should not do, and do.
std::span<const ErrandRow> mischief();

}  // namespace coracle::sim
