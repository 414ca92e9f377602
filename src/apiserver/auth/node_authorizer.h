// SPDX-License-Identifier: GPL-2.0-or-later
// The Node authorizer (upstream plugin/pkg/auth/authorizer/node): a node reads only the objects
// that its Pods refer to. Writes that it allows are narrowed at admission, in node_restriction.cc.
#pragma once

#include <string_view>

#include "api/client.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/auth/node_pods.h"

namespace coracle::apiserver {

// A refusal is not final: RBAC may still allow the request.
Decision authorize_node(const api::State& state,
                        NodePods& pods,
                        std::string_view node,
                        const Attributes& asked);

}  // namespace coracle::apiserver
