// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string_view>

#include "json/tree.h"

namespace coracle::api {

// Annotation of a Pod whose RuntimeClass names a handler other than the default runtime.
inline constexpr std::string_view kRuntimeHandler = "coracle.io/runtime-handler";

// For a Pod that Coracle's admission has not seen: the name of its RuntimeClass counts as the
// handler.
inline void assume_runtime_handler(json::Node pod) {
  const std::string_view name = pod["spec"]["runtimeClassName"].string();
  pod["metadata"]["annotations"].remove(kRuntimeHandler);
  if (!name.empty() && name != "crun" && name != "runc")
    pod["metadata"].object("annotations").set(kRuntimeHandler, name);
}

}  // namespace coracle::api
