// SPDX-License-Identifier: GPL-2.0-or-later
// The controllers of this feature, which controllers/runner/table.cc lists.
#pragma once

#include "controllers/controller.h"

namespace coracle::controllers {

extern const Controller kEndpointsController;
extern const Controller kEndpointSliceController;
extern const Controller kEndpointSliceMirroringController;
extern const Controller kLoadBalancerController;
extern const Controller kLoadBalancerHolderController;
extern const Controller kLoadBalancerPoolController;
extern const Controller kNodeIpamController;
extern const Controller kPodEncryptionController;
extern const Controller kServiceCidrController;

}  // namespace coracle::controllers
