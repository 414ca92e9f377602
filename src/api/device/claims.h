// SPDX-License-Identifier: GPL-2.0-or-later
// How Pods refer to ResourceClaims, and how nodes name their ResourceSlices.
#pragma once

#include <string>
#include <string_view>

#include "json/tree.h"

namespace coracle::api {

// The ResourceClaim behind an entry of spec.resourceClaims; empty if it is still to be made from
// its template.
std::string_view resource_claim_name(json::Node pod, json::Node entry);
bool uses_resource_claim(json::Node pod, std::string_view name);
bool is_claim_reserved_for(json::Node claim, std::string_view pod_uid);

// A node names its slices with this prefix, which ends in kSliceNameMark, and a number.
inline constexpr std::string_view kSliceNameMark = "-coracle.io-";
std::string slice_name_prefix(std::string_view node);

}  // namespace coracle::api
