// SPDX-License-Identifier: GPL-2.0-or-later
// Which node can read and write the files of a PersistentVolume.
#pragma once

#include <string_view>

#include "json/tree.h"

namespace coracle::api {

// Empty if a node can read and write the files of this volume; otherwise its type, such as "CSI".
std::string_view unsupported_volume_type(json::Node volume);
// That Node has its files. Any ready node that an NFS volume allows can mount it.
bool is_served_by(json::Node volume, json::Node node);

}  // namespace coracle::api
