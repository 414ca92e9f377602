// SPDX-License-Identifier: GPL-2.0-or-later
// A server that has become an agent of its cluster needs neither the CA's keys nor the store.
#pragma once

#include <string>
#include <string_view>

#include "config/config.h"
#include "port/disk.h"

namespace coracle::daemon {

// Erases them, with the backups. A store of another cluster stays, since it may be the last copy,
// and loses only the CA's keys if this cluster uses them too. A power cut leaves enough for the
// next start to finish. True: the free blocks are still to be discarded, after which the caller
// removes cluster::kDiscardMarker.
Result<bool> erase_former_keys(port::Disk& disk, const Config& config, std::string_view ca_bundle);

}  // namespace coracle::daemon
