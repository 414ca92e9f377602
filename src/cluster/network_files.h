// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster's networks in a server's data directory: networks.json on the server that founded or
// restored the cluster, cluster.json on one that joined it, and a copy that repairs either.
#pragma once

#include <string>

#include "api/client.h"
#include "base/ip.h"
#include "base/result.h"
#include "config/config.h"
#include "port/disk.h"
#include "port/random.h"

namespace coracle::cluster {

inline constexpr const char* kFoundedFile = "/networks.json";
inline constexpr const char* kJoinedFile = "/cluster.json";
inline constexpr const char* kNetworksCopyFile = "/networks.copy.json";

// Writes the file again from the copy if it is damaged or missing.
Result<> repair_networks(port::Disk& disk, const std::string& data_dir);
// The stored networks override the options.
Result<> load_networks(port::Disk& disk, Config& config);
// Without a stored file, the options must fit the addresses that the cluster has given out.
Result<> check_networks(const api::State& state, port::Disk& disk, const Config& config);
// Writes what is missing or out of date.
Result<> save_networks(port::Disk& disk, const Config& config);

// The added Pod ranges, as this agent or server has last cached them.
std::vector<Cidr> cached_pod_ranges(port::Disk& disk,
                                    port::Random& random,
                                    const std::string& data_dir);

}  // namespace coracle::cluster
