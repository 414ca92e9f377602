// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/held_addresses.h"

#include <algorithm>

#include "base/bytes.h"
#include "network/api/static_addresses.h"

namespace coracle::scheduler {
namespace {

// A Pod that is being deleted from a silent node never ends by itself, and its node is most likely
// off.
bool may_hold_addresses(const BoardNode& node, const Shape::Count& count) {
  const auto is_unreachable = [](const Taint& taint) {
    return taint.key == "node.kubernetes.io/unreachable";
  };
  return count.live() > 0 || std::ranges::none_of(node.offer.taints, is_unreachable);
}

}  // namespace

HeldAddresses::HeldAddresses(const Board& board, const Shape& pod) {
  // It may turn out to have a static address.
  if (const std::string missing = api::missing_definition(*board.state(), pod.networks);
      !missing.empty()) {
    is_everywhere_ = is_unknown_ = true;
    description_ = join({"NetworkAttachmentDefinition ", missing, ": not found."});
    return;
  }
  const std::vector<api::StaticAddress> wanted =
      api::static_addresses(*board.state(), pod.networks);
  if (wanted.empty()) return;
  for (const auto& [key, other] : board.shapes()) {
    if (!other->networks || other->counts.empty()) continue;
    const std::vector<api::StaticAddress> held =
        api::static_addresses(*board.state(), other->networks);
    const auto same = std::ranges::find_first_of(wanted, held, &api::StaticAddress::collides_with);
    if (same == wanted.end()) continue;
    for (const auto& [id, count] : other->counts) {
      if (!may_hold_addresses(board.node_by_id(id), count)) continue;
      nodes_.insert(id);
      is_everywhere_ = is_everywhere_ || !same->is_per_node;
      if (description_.empty())
        description_ = join({"A Pod on ", board.node_by_id(id).offer.name, " holds the address ",
                             same->address.text(), " on ", same->link,
                             ". Give its Deployment the strategy Recreate; or, if each node has "
                             "its own such network, annotate the definition with ",
                             api::kPerNodeNetworkAnnotation, "=true."});
    }
  }
}

}  // namespace coracle::scheduler
