// SPDX-License-Identifier: GPL-2.0-or-later
// The checks of the Pod Security Standards (upstream pod-security-admission/policy), in upstream's
// order and words, for each version of the standards up to v1.36.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "json/tree.h"

namespace coracle::apiserver {

enum class Standard : uint8_t { kPrivileged, kBaseline, kRestricted };

struct Violation {
  std::string_view reason;  // "host namespaces"
  std::string detail;       // "hostNetwork=true"
};
using Violations = std::vector<Violation>;

inline constexpr uint32_t kLatestMinor = UINT32_MAX;

// By the standard as of v1.`minor`. `pod` has metadata and spec: a Pod or a template of one.
Violations violations_of(Standard standard, uint32_t minor, json::Node pod);

}  // namespace coracle::apiserver
