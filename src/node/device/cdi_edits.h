// SPDX-License-Identifier: GPL-2.0-or-later
// The containerEdits of a CDI specification.
#pragma once

#include "json/tree.h"
#include "node/api/container_devices.h"

namespace coracle::node {

// It looks up the host's files. An edit that is not supported is an error.
Result<> add_cdi_edits(port::Disk& disk, json::Node edits, ContainerDevices& devices);

}  // namespace coracle::node
