// SPDX-License-Identifier: GPL-2.0-or-later
// Translates a SandboxConfig into CRI's RunPodSandboxRequest.
#pragma once

#include <string_view>

#include "grpc/proto.h"
#include "node/runtime/runtime.h"

namespace coracle::node {

grpc::Writer sandbox_request(const SandboxConfig& sandbox, std::string_view run_directory);

}  // namespace coracle::node
