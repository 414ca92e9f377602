// SPDX-License-Identifier: GPL-2.0-or-later
// The refusal of a node whose release is too old to run beside this one. Its data still open.
#pragma once

#include <string>
#include <string_view>

#include "base/bytes.h"

namespace coracle {

// `node` is the subject of the sentence, such as "a server".
inline std::string unsupported_release(std::string_view node) {
  return join({node,
               " runs Coracle 0.1, which this release does not work with; upgrade the cluster to "
               "0.2.0 first, or stop all devices and upgrade them together"});
}

}  // namespace coracle
