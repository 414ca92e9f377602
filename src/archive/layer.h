// SPDX-License-Identifier: GPL-2.0-or-later
// Writes one image layer into a directory, in the form overlayfs wants for a lower layer: ".wh.x"
// becomes a 0/0 character device, ".wh..wh..opq" the attribute trusted.overlay.opaque. The content
// is untrusted: everything goes through a Tree, ".." and symlinks stop at the image's root, and
// device nodes are left out (containers get a /dev of their own). Nothing is synced.
#pragma once

#include <cstdint>

#include "archive/layer_stack.h"
#include "archive/source.h"
#include "archive/space_guard.h"
#include "base/result.h"
#include "port/disk.h"

namespace coracle::node {

class HeaderRecorder;

struct LayerTarget {
  port::Tree& into;
  const LayerStack& lower;
  SpaceGuard& space;
  uint64_t bytes_max = 0;              // of all files together
  HeaderRecorder* recorder = nullptr;  // that the stream comes through
};

// A layer depends on its lower layers if it omits parent directories or links to their files.
enum class LayerDependence : uint8_t { kNone, kOnLowerLayers };

Result<LayerDependence> unpack_layer(ByteSource& from, const LayerTarget& target);

// The same for the archive of a claim, which must be complete. It has no whiteouts, and its root's
// metadata, its device nodes and all its portable attributes are kept. Without an entry for
// the root, `into` keeps its owner and mode.
Result<> unpack_volume(ByteSource& from, port::Tree& into, SpaceGuard& space);

Error decompression_bomb(uint64_t bytes_max);

}  // namespace coracle::node
