// SPDX-License-Identifier: GPL-2.0-or-later
// The objects that an agent follows because of a PersistentVolume.
#pragma once

#include <set>
#include <string_view>

#include "api/client.h"

namespace coracle::client {

// The Secrets of the wanted claims' CSI volumes and of this node's replicas, and the
// VolumeAttachments that its Node lists.
void add_volume_needs(const api::State& state, std::string_view node, std::set<api::Key>& wanted);
bool may_change_volume_needs(const api::State& state,
                             const api::Change& change,
                             std::string_view node);

}  // namespace coracle::client
