// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/memory_budget.h"

#include "api/quantity.h"
#include "base/bytes.h"
#include "budget/budget.h"
#include "node/host/memory_limit.h"

namespace coracle {
namespace {

constexpr int64_t kBudgetBytesMax = int64_t{1} << 30;  // Four times this fits 32 bits.

}  // namespace

Result<size_t> memory_budget_bytes(const Config& config, port::Disk& disk) {
  if (config.memory_budget.empty())
    return budget::default_memory_bytes(node::daemon_memory_limit(disk));
  const std::optional<int64_t> bytes = api::quantity_value(config.memory_budget);
  if (bytes && *bytes >= int64_t{budget::kMemoryBytesMin} && *bytes <= kBudgetBytesMax)
    return static_cast<size_t>(*bytes);
  return fail(Code::kBadRequest, join({"memory-budget: invalid size \"", config.memory_budget,
                                       "\": use 16Mi to 1Gi, for example 32Mi"}));
}

}  // namespace coracle
