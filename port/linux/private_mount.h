// SPDX-License-Identifier: GPL-2.0-or-later
// Turns an ordinary mount into a private one (port/private_mount.h).
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "port/private_mount.h"

namespace coracle::port_linux {

Result<std::string> make_mount_point(const std::string& parent);
// `mounted` is the outcome of mounting at `point`, which this removes in any case.
Result<std::unique_ptr<port::PrivateMount>> make_private(const std::string& point,
                                                         const Result<>& mounted);

}  // namespace coracle::port_linux
