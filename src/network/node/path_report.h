// SPDX-License-Identifier: GPL-2.0-or-later
// The paths to the other nodes as they are now, for `coracle network check`.
#pragma once

#include "json/tree.h"
#include "network/node/links/path_choice.h"
#include "network/node/wireguard/mesh.h"

namespace coracle::node {

// Appends an object for each path to the array `nodes`. `mesh` is null without encryption.
void report_paths(const PathInputs& inputs,
                  const std::vector<ChosenPath>& paths,
                  const Mesh* mesh,
                  json::Node nodes);

}  // namespace coracle::node
