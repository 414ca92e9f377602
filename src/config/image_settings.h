// SPDX-License-Identifier: GPL-2.0-or-later
// The options of the configuration that concern images, for the daemons and `coracle image` alike.
#pragma once

#include "config/config.h"
#include "node/host/options.h"

namespace coracle {

// Fails if they contradict each other, or if a registries file that the user named is unusable.
Result<> check_image_settings(port::Disk& disk, const Config& config);
// Where the system's CA certificates may be: $SSL_CERT_FILE, or the usual files.
std::vector<std::string> system_ca_bundles();
Result<> apply_image_settings(const Config& config, node::AgentOptions& options);

}  // namespace coracle
