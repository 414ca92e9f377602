// SPDX-License-Identifier: GPL-2.0-or-later
// Which bundle each slot got from an UpdatePlan. The records outlast the plan, so that another plan
// for the running bundle does not overwrite the previous firmware.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "port/disk.h"
#include "update/node/update_steps.h"

namespace coracle::node {

// `fingerprint` changes when something else is installed in the slot, and the record is then void.
std::optional<SlotRecord> read_slot_record(port::Disk& disk,
                                           const std::string& path,
                                           std::string_view slot,
                                           std::string_view fingerprint);
Result<> write_slot_record(port::Disk& disk,
                           const std::string& path,
                           std::string_view slot,
                           std::string_view fingerprint,
                           const SlotRecord& record);

}  // namespace coracle::node
