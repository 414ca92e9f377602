// SPDX-License-Identifier: GPL-2.0-or-later
// How the parts of CsiVolumes write to the API.
#pragma once

#include "api/writer.h"
#include "node/host/node_context.h"

namespace coracle::node {

// `owner` runs when the next write may be submitted.
inline api::Writer make_csi_writer(const NodeContext& node, port::TurnEnd& owner) {
  return {
      node.client,
      node.ports.clock,
      {{milliseconds(100), seconds(10)}, "node: cannot report the state of CSI drivers or volumes"},
      [&clock = node.ports.clock, &owner] { clock.at_turn_end(owner); }};
}

}  // namespace coracle::node
