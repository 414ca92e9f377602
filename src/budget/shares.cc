// SPDX-License-Identifier: GPL-2.0-or-later
#include "budget/shares.h"

#include <algorithm>

namespace coracle::budget {
namespace {

Component component_of(const ShareRow& row) {
  return static_cast<Component>(&row - kShareRows);
}

}  // namespace

void Shares::divide(uint64_t ram_bytes, bool is_server) {
  ram_bytes_ = ram_bytes;
  is_server_ = is_server;
}

size_t Shares::bytes_of(Component component) const {
  if (ram_bytes_ == 0) return SIZE_MAX;
  const ShareRow& row = kShareRows[static_cast<size_t>(component)];
  const uint64_t addressable = std::min<uint64_t>(ram_bytes_, SIZE_MAX / 2);
  return static_cast<size_t>(addressable / kShareParts *
                             (is_server_ ? row.of_server : row.of_agent));
}

void Shares::set_heap(uint64_t heap_bytes) {
  for (const ShareRow& row : kShareRows) {
    const Component component = component_of(row);
    if (component != Component::kSystem && component != Component::kChildren)
      heap_bytes -= std::min<uint64_t>(heap_bytes, used_by(component));
  }
  set_used(Component::kSystem, static_cast<size_t>(heap_bytes));
}

const ShareRow& Shares::furthest_over_share() const {
  return *std::ranges::max_element(kShareRows, {}, [this](const ShareRow& row) {
    const size_t share = bytes_of(component_of(row));
    return share == 0
               ? INT64_MIN
               : static_cast<int64_t>(used_by(component_of(row))) - static_cast<int64_t>(share);
  });
}

void Shares::write_metrics(metrics::Text& out) const {
  if (ram_bytes_ == 0) return;
  for (const bool is_use : {false, true}) {
    if (is_use)
      out.family("coracle_memory_used_bytes", metrics::Type::kGauge,
                 "What a component uses of its share of the RAM.");
    else
      out.family("coracle_memory_share_bytes", metrics::Type::kGauge,
                 "A component's share of the RAM.");
    for (const ShareRow& row : kShareRows) {
      const Component component = component_of(row);
      if (bytes_of(component) > 0)
        out.sample(metrics::labels({{"component", row.name}}),
                   uint64_t{is_use ? used_by(component) : bytes_of(component)});
    }
  }
}

}  // namespace coracle::budget
