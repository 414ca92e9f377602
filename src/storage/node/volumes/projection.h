// SPDX-License-Identifier: GPL-2.0-or-later
// From API objects to files: configMap, secret, downwardAPI and projected volumes.
#pragma once

#include "base/result.h"
#include "node/api/source_objects.h"
#include "storage/node/volumes/atomic_files.h"
#include "storage/node/volumes/volumes.h"

namespace coracle::node {

// What the volumes of one Pod have cost so far, in one pass over all of them.
struct ProjectionCost {
  explicit ProjectionCost(const VolumeContext& context)
      : sources(context.state, context.pod["metadata"]["namespace"].string()) {}

  SourceObjects sources;
  size_t files = 0;  // including directories
  size_t bytes = 0;
};

// True for the kinds of volumes that are sets of files from the API.
bool is_projection(json::Node volume);
Result<AtomicFiles> project(const VolumeContext& context, json::Node volume, ProjectionCost& cost);

}  // namespace coracle::node
