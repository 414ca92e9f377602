// SPDX-License-Identifier: GPL-2.0-or-later
// Rules for Pods that depend on the stored object as well (upstream pkg/apis/core/validation).
// `old` is a null Node when the object is created.
#pragma once

#include "api/kind.h"
#include "api/schema/errors.h"
#include "json/tree.h"

namespace coracle::api {

// A Pod or Pod template that shares the host's network or IPC namespace may not set its sysctls. An
// object that was stored with such a sysctl can still be updated.
void check_host_sysctls(const Kind& kind, json::Node object, json::Node old, Errors& errors);

// A Pod is a mirror Pod from its creation or never: the Node authorizer relies on that.
void check_mirror_annotation(json::Node pod, json::Node old, Errors& errors);

}  // namespace coracle::api
