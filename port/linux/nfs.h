// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/nfs.h"

namespace coracle::port_linux {

port::NfsClient& nfs_client();

}  // namespace coracle::port_linux
