// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the annotations of update/api/node_update.h to their writers, so that the right to patch
// Nodes is no right to install firmware.
#pragma once

#include "apiserver/admission/admission.h"

namespace coracle::apiserver {

Result<> admit_update_annotations(Parts& parts, Request& request);

}  // namespace coracle::apiserver
