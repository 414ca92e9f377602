// SPDX-License-Identifier: GPL-2.0-or-later
// What must hold after every committed change, whichever servers the writes came through.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "api/client.h"
#include "tests/sim/servers/ledger.h"

namespace coracle::sim {

inline constexpr std::string_view kQuotaNamespace = "limited";
inline constexpr size_t kQuotaSecrets = 3;
// Its Pods belong to no node, so nothing but an eviction makes one unavailable.
inline constexpr std::string_view kBudgetNamespace = "guarded";
inline constexpr size_t kBudgetMinAvailable = 2;

// `ledger` already holds `change`. Empty: nothing is violated.
std::string check_invariants(const Ledger& ledger, const api::Change& change);

}  // namespace coracle::sim
