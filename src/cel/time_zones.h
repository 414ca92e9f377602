// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "base/time_zone.h"

namespace coracle::cel {

// Where all expressions of this process find a zone such as "Europe/Berlin". With null, the
// default, they know only UTC and offsets.
void use_time_zones(const TimeZones* zones);

}  // namespace coracle::cel
