// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/node_ranges.h"

#include "base/bytes.h"

namespace coracle::apiserver {

std::string NodeRanges::find_conflict(std::string_view node, const std::vector<Cidr>& wanted) {
  if (!std::exchange(is_loaded_, true)) {
    subscription_ += store_.subscribe({this, &NodeRanges::on_change});
    api::for_each(store_, api::kNode, {}, [this](const api::ObjectRef& each) {
      on_change({api::ChangeType::kAdded, each->version(), {}, each});
    });
  }
  for (const auto& [name, ranges] : ranges_) {
    const std::optional<Cidr> taken = api::find_overlap(wanted, ranges);
    if (taken && name != node && !store_.lacks(api::kNode, {}, name))
      return join({taken->text(), " is already allocated to Node ", name});
  }
  return {};
}

void NodeRanges::on_change(const api::Change& change) {
  if (&change.after->kind() != &api::kNode) return;
  const std::string name(change.after->name());
  if (change.type == api::ChangeType::kDeleted)
    ranges_.erase(name);
  else
    ranges_[name] = api::pod_ranges(*change.after);
}

}  // namespace coracle::apiserver
