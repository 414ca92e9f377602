// SPDX-License-Identifier: GPL-2.0-or-later
// The name of this node. It is chosen at the first start and kept in <data-dir>/node.json, because
// Pods, volumes and the membership of a server are bound to it.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "config/config.h"
#include "port/disk.h"
#include "port/random.h"

namespace coracle::cluster {

// Whether the data directory holds the state of a server, and of an agent.
bool has_server_state(port::Disk& disk, const std::string& data_dir);
bool has_agent_state(port::Disk& disk, const std::string& data_dir);

// Sets node_name, fallback_node_name and hardware_digest. The name is the option node-name; else
// the name that this device has run under; else the host name. A generic host name gets a suffix
// from `hardware_id`, so that a reflashed device has its former name again, or a random one if that
// is empty. For any other host name, the name with the suffix is the fallback.
Result<> choose_node_name(Config& config,
                          std::string_view hardware_id,
                          port::Disk& disk,
                          port::Random& random);

// Empty on a new device. A saved name alone does not count: the card of a device that never joined
// may have been copied for a fleet.
std::string former_node_name(port::Disk& disk, const std::string& data_dir);

// Switches to the fallback if `error` is a server's request for that.
bool use_fallback_node_name(Config& config, const Error& error);

// Stores config.node_name unless it is stored. A failure, as on a full disk, is only logged.
void save_node_name(port::Disk& disk, const Config& config);

}  // namespace coracle::cluster
