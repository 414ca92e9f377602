// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the owner that controls an object.
#pragma once

#include "json/tree.h"

namespace coracle::api {

// The entry of `owner_references` that has controller: true, or a null Node.
inline json::Node controller_among(json::Node owner_references) {
  for (const json::Node reference : owner_references) {
    if (reference["controller"].boolean()) return reference;
  }
  return {};
}

inline json::Node controller_of(json::Node object) {
  return controller_among(object["metadata"]["ownerReferences"]);
}

}  // namespace coracle::api
