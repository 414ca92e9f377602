// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/plugin_host.h"

namespace coracle::port_linux {

port::PluginHost& plugin_host();

}  // namespace coracle::port_linux
