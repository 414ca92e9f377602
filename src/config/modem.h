// SPDX-License-Identifier: GPL-2.0-or-later
// Recognizes the link of a cellular modem or a tethered phone, whose address no other node reaches.
#pragma once

#include <string_view>

#include "port/disk.h"

namespace coracle {

bool is_modem_link(port::Disk& disk, std::string_view link);

}  // namespace coracle
