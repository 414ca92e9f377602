// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "api/kind.h"

namespace coracle::api {

extern const Kind kValidatingAdmissionPolicy, kValidatingAdmissionPolicyBinding,
    kMutatingAdmissionPolicy, kMutatingAdmissionPolicyBinding;

}  // namespace coracle::api
