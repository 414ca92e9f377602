// SPDX-License-Identifier: GPL-2.0-or-later
// The rules for exec and attach that hold with either runtime.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "node/runtime/runtime.h"
#include "port/clock.h"

namespace coracle::node {

Result<std::unique_ptr<port::Command>> exec_in(RuntimeSandbox& sandbox,
                                               const ExecRequest& request,
                                               port::CommandEvents& events);

// Only `stdinOnce` lets a client end the container's input, and then the first to leave does.
// Without it, the end of a client's input ends that client's session, as with containerd.
enum class AttachInput : uint8_t { kNone, kShared, kOnce };
Result<std::unique_ptr<port::Command>> attach_to(RuntimeSandbox& sandbox,
                                                 port::Clock& clock,
                                                 const std::string& id,
                                                 AttachInput input,
                                                 port::CommandEvents& events);

}  // namespace coracle::node
