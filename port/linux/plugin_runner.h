// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/plugin_host.h"

namespace coracle::port_linux {

std::unique_ptr<port::PluginRunner> new_plugin_runner();
int plugin_pid(const std::string& lock_file);  // 0: it does not run
void kill_plugin(const std::string& lock_file);

}  // namespace coracle::port_linux
