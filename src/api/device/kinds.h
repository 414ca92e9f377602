// SPDX-License-Identifier: GPL-2.0-or-later
// The kinds of resource.k8s.io/v1, and the names that the node, the scheduler and the claim
// controller agree on.
#pragma once

#include <string_view>

#include "api/kind.h"

namespace coracle::api {

extern const Kind kDeviceClass, kResourceClaimKind, kResourceClaimTemplate, kResourceSlice;

// The only DRA driver: the node agent itself. It is also the domain of the devices' attributes and
// the name of the default DeviceClass.
inline constexpr std::string_view kDeviceDriver = "coracle.io";
// The attribute with the extended resource through which the same device can be requested.
inline constexpr std::string_view kResourceAttribute = "resource";
// The taint of a device that a Pod has as an extended resource. Its value is the Pod's UID.
inline constexpr std::string_view kDeviceInUseTaint = "coracle.io/in-use";
// The taint of a device that its node has given to a claim. Its value is the claim's UID.
inline constexpr std::string_view kDeviceClaimedTaint = "coracle.io/claimed";
// The taint of a device that is only listed because a Pod has it.
inline constexpr std::string_view kDeviceUnpluggedTaint = "coracle.io/unplugged";
// The taint of a device whose number a running container still has from an unplugged device.
inline constexpr std::string_view kDeviceNumberInUseTaint = "coracle.io/number-in-use";

inline constexpr std::string_view kClaimFinalizer = "resource.kubernetes.io/delete-protection";
// Of a claim that was made from a template: the entry of the Pod's resourceClaims.
inline constexpr std::string_view kPodClaimName = "resource.kubernetes.io/pod-claim-name";

inline constexpr size_t kClaimDevicesMax = 32;
inline constexpr size_t kClaimConsumersMax = 256;
inline constexpr size_t kSliceDevicesMax = 128;
inline constexpr size_t kTaintedSliceDevicesMax = 64;

}  // namespace coracle::api
