// SPDX-License-Identifier: GPL-2.0-or-later
// Where the files of a Pod's containers are, with either runtime.
#pragma once

#include <string>

#include "node/api/node_files.h"

namespace coracle::node {

// On the data disk: what the container writes.
std::string bundle_path(const NodeFiles& files, const std::string& uid, const std::string& id);
std::string log_path(const NodeFiles& files,
                     const std::string& uid,
                     const std::string& container,
                     int64_t attempt);
std::string termination_path(const NodeFiles& files, const std::string& uid, const std::string& id);
std::string shm_path(const NodeFiles& files, const std::string& uid);

}  // namespace coracle::node
