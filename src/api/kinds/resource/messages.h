// SPDX-License-Identifier: GPL-2.0-or-later
// Messages and checks that several kinds of resource.k8s.io share.
#pragma once

#include <string_view>

#include "api/schema/errors.h"
#include "api/schema/schema.h"

namespace coracle::api {

extern const Message kDeviceSelector, kOpaqueDeviceConfiguration;  // device_class.cc
extern const Message kDeviceToleration;                            // resource_claim.cc
extern const Message kResourceClaimStatus;                         // resource_claim_status.cc

void check_device_selectors(json::Node selectors, std::string_view path, Errors& errors);
void check_pool_name(json::Node name, std::string_view path, Errors& errors);
void validate_resource_claim_status(json::Node claim, json::Node old, Errors& errors);

}  // namespace coracle::api
