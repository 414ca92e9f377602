// SPDX-License-Identifier: GPL-2.0-or-later
// What a command that joins a container runs as, and what a client may do to a container that it
// is attached to.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "json/tree.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/sandbox.h"

namespace coracle::node {

// The OCI process of the container's bundle (user, environment, capabilities, directory) with other
// words, as JSON.
Result<std::string> joining_process(port::Disk& disk,
                                    const std::string& bundle,
                                    const std::vector<std::string>& words,
                                    bool terminal);

// Only `stdinOnce` lets a client end the container's input, and then the first to leave does.
// Without it, the end of a client's input ends that client's session, as with containerd.
enum class AttachInput : uint8_t { kNone, kShared, kOnce };
Result<std::unique_ptr<port::Command>> attach_to(port::Sandbox& sandbox,
                                                 port::Clock& clock,
                                                 const std::string& id,
                                                 AttachInput input,
                                                 port::CommandEvents& events);

}  // namespace coracle::node
