// SPDX-License-Identifier: GPL-2.0-or-later
#include "budget/refusals.h"

#include "base/metrics.h"

namespace coracle::budget {
namespace {

constinit metrics::Family refusals({metrics::Endpoint::kBoth, metrics::Type::kCounter,
                                    "coracle_budget_refusals_total",
                                    "Requests refused because a share was used up.",
                                    "owner,resource,tier"});
constinit metrics::Family evictions({metrics::Endpoint::kBoth, metrics::Type::kCounter,
                                     "coracle_budget_evictions_total",
                                     "Connections closed to make room for other owners.",
                                     "owner,resource,tier"});

// Anybody can bring new addresses, and a counter's series stay until the process ends.
std::string_view owner_label(Tier tier, std::string_view owner) {
  return tier == Tier::kUnauthenticated ? std::string_view() : owner;
}

}  // namespace

void count_refusal(std::string_view resource, Tier tier, std::string_view owner) {
  refusals.add({owner_label(tier, owner), resource, tier_name(tier)});
}

void count_eviction(std::string_view resource, Tier tier, std::string_view owner) {
  evictions.add({owner_label(tier, owner), resource, tier_name(tier)});
}

}  // namespace coracle::budget
