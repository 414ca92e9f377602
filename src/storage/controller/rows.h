// SPDX-License-Identifier: GPL-2.0-or-later
// The controllers of this feature, which controllers/runner/table.cc lists.
#pragma once

#include "controllers/controller.h"

namespace coracle::controllers {

extern const Controller kAttachDetachController;
extern const Controller kEphemeralVolumeController;
extern const Controller kLocalPathController;
extern const Controller kPodFailoverController;
extern const Controller kReplicatedProvisioner;
extern const Controller kReplicatedVolumeController;
extern const Controller kVolumeBindingController;
extern const Controller kVolumeProtectionController;
extern const Controller kVolumeTransferController;

}  // namespace coracle::controllers
